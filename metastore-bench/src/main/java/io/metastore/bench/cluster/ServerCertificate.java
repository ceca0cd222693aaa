package io.metastore.bench.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;

/** A self-signed P-256 server certificate for 127.0.0.1 and its key, as PEM files. */
public record ServerCertificate(Path certificate, Path key) {
    private static final String PASSWORD = "benchmark";
    private static final String ALIAS = "server";

    /** Generates a certificate with the running JDK's {@code keytool}. */
    public static ServerCertificate make(Path dir) {
        Path store = dir.resolve("server.p12");
        try {
            Files.createDirectories(dir);
            keytool(store);
            KeyStore keyStore = KeyStore.getInstance("PKCS12");
            try (InputStream in = Files.newInputStream(store)) {
                keyStore.load(in, PASSWORD.toCharArray());
            }
            Path certificate = pem(
                    dir.resolve("cert.pem"),
                    "CERTIFICATE",
                    keyStore.getCertificate(ALIAS).getEncoded());
            Path key = pem(
                    dir.resolve("key.pem"),
                    "PRIVATE KEY",
                    keyStore.getKey(ALIAS, PASSWORD.toCharArray()).getEncoded());
            return new ServerCertificate(certificate, key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("no certificate: " + e.getMessage(), e);
        }
    }

    private static void keytool(Path store) throws IOException {
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-keystore",
                store.toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-alias",
                ALIAS,
                "-keyalg",
                "EC",
                "-groupname",
                "secp256r1",
                "-dname",
                "CN=127.0.0.1",
                "-ext",
                "san=ip:127.0.0.1",
                "-validity",
                "30");
        ToolRun keytool = ToolRun.of(Duration.ofMinutes(1), command);
        if (!keytool.succeeded()) {
            throw new IllegalStateException("keytool: " + keytool.output());
        }
    }

    private static Path pem(Path file, String kind, byte[] der) throws IOException {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return Files.writeString(
                file,
                "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(kind, text, kind),
                StandardCharsets.US_ASCII);
    }
}
