package io.metastore.server.config.value;

import java.nio.file.Path;

/**
 * A certificate and its key, in PEM files.
 *
 * @param certificate the chain, the leaf first
 * @param key the private key of the leaf
 */
public record CertificateFiles(Path certificate, Path key) {}
