package io.metastore.internal.tls;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the operating system's CAs from the places where Go programs find them (Go: crypto/x509, SystemCertPool). */
final class HostCas {
    private static final Logger LOG = LoggerFactory.getLogger(HostCas.class);

    /** The first one that exists is used. */
    private static final List<String> BUNDLES = List.of(
            "/etc/ssl/certs/ca-certificates.crt",
            "/etc/pki/tls/certs/ca-bundle.crt",
            "/etc/ssl/ca-bundle.pem",
            "/etc/pki/tls/cacert.pem",
            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "/etc/ssl/cert.pem");

    private static final List<String> DIRECTORIES = List.of("/etc/ssl/certs", "/etc/pki/tls/certs");

    private final String bundle;
    private final String directories;

    HostCas(Map<String, String> environment) {
        bundle = environment.getOrDefault("SSL_CERT_FILE", "");
        directories = environment.getOrDefault("SSL_CERT_DIR", "");
    }

    boolean isSetByEnvironment() {
        return !bundle.isEmpty() || !directories.isEmpty();
    }

    /** Skips unreadable files and malformed certificates, so that one of them does not disable all other CAs. */
    Set<X509Certificate> read() {
        // A directory usually holds each CA three times: in the bundle, by name and by hash.
        Set<String> blocks = new LinkedHashSet<>();
        (bundle.isEmpty() ? existing(BUNDLES).limit(1) : Stream.of(Path.of(bundle)))
                .forEach(file -> addFile(file, blocks));
        Stream<Path> listed = Stream.of(directories.split(":"))
                .filter(name -> !name.isEmpty())
                .map(Path::of);
        (directories.isEmpty() ? existing(DIRECTORIES) : listed).forEach(directory -> addDirectory(directory, blocks));

        Set<X509Certificate> cas = new LinkedHashSet<>();
        for (String base64 : blocks) {
            try {
                cas.add(Pem.certificates(Base64.getMimeDecoder().decode(base64))[0]);
            } catch (CertificateException | IllegalArgumentException malformed) {
                LOG.warn("skipping a malformed system CA error={}", malformed.toString());
            }
        }
        return cas;
    }

    private static Stream<Path> existing(List<String> paths) {
        return paths.stream().map(Path::of).filter(Files::exists);
    }

    private static void addDirectory(Path directory, Set<String> blocks) {
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(directory, file -> Files.isRegularFile(file) && Files.isReadable(file))) {
            files.forEach(file -> addFile(file, blocks));
        } catch (IOException | DirectoryIteratorException unreadable) {
            LOG.warn("cannot read system CAs path={} error={}", directory, unreadable.toString());
        }
    }

    private static void addFile(Path file, Set<String> blocks) {
        try {
            blocks.addAll(Pem.blocks(TlsFiles.bytes(file), "CERTIFICATE"));
        } catch (IOException unreadable) {
            LOG.warn("cannot read system CAs path={} error={}", file, unreadable.toString());
        }
    }
}
