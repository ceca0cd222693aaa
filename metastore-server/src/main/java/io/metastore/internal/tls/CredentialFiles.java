package io.metastore.internal.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the files of certificates, keys, revocation lists and passwords. */
public final class CredentialFiles {
    /** Larger than any real certificate chain. Guards against a wrong path, such as that of a log file or a device. */
    static final int MAX_BYTES = 4 << 20;

    private CredentialFiles() {}

    public static byte[] read(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("file is too large: " + file + " exceeds " + MAX_BYTES + " bytes");
            }
            return bytes;
        }
    }
}
