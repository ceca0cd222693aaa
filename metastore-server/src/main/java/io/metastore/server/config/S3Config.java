package io.metastore.server.config;

import java.net.URL;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An {@code s3://bucket/key} URL and the settings for its store. It holds no credentials. An empty setting is left to the
 * AWS SDK's defaults.
 *
 * @param key the object or prefix, without a trailing slash
 * @param addressing {@code auto}, {@code path} or {@code virtual}
 * @param encryption the server-side encryption algorithm
 */
public record S3Config(
        String bucket,
        String key,
        String endpoint,
        String region,
        String addressing,
        String caFile,
        String encryption,
        String kmsKeyId) {
    private static final Pattern URL = Pattern.compile("s3://([\\w.-]+)(?:/+([^?]*?)/*)?");
    private static final Pattern ENDPOINT =
            Pattern.compile("https?://([a-zA-Z0-9.-]+|\\[[0-9a-fA-F:.]+])(:\\d{1,5})?(/[\\w./-]*)?");

    /** Returns empty for a path. The problems never repeat a URL, because a wrong one may contain a secret. */
    public static Optional<S3Config> parse(String location, Function<Flag, String> settings, List<String> problems) {
        if (!location.contains("://")) {
            return Optional.empty();
        }
        Matcher url = URL.matcher(location);
        if (!url.matches()) {
            problems.add(
                    "the backup location must be a path or s3://bucket/prefix, without credentials, port or query");
            return Optional.empty();
        }
        String kmsKeyId = settings.apply(Flag.BACKUP_S3_SSE_KMS_KEY_ID);
        String encryption = settings.apply(Flag.BACKUP_S3_SSE);
        S3Config config = new S3Config(
                url.group(1),
                Objects.requireNonNullElse(url.group(2), ""),
                settings.apply(Flag.BACKUP_S3_ENDPOINT),
                settings.apply(Flag.BACKUP_S3_REGION),
                settings.apply(Flag.BACKUP_S3_ADDRESSING),
                settings.apply(Flag.BACKUP_S3_CA_FILE),
                encryption.isEmpty() && !kmsKeyId.isEmpty() ? "aws:kms" : encryption,
                kmsKeyId);
        config.check(problems);
        return Optional.of(config);
    }

    static void checkEndpoint(String endpoint, List<String> problems) {
        if (!endpoint.isEmpty() && !ENDPOINT.matcher(endpoint).matches()) {
            problems.add(
                    "--backup-s3-endpoint: expected a URL such as https://host:9000, without credentials or query");
        }
    }

    private void check(List<String> problems) {
        checkEndpoint(endpoint, problems);
        if (!Set.of("auto", "path", "virtual").contains(addressing)) {
            problems.add("--backup-s3-addressing: expected auto, path or virtual, found " + addressing);
        }
        if (!Set.of("", "AES256", "aws:kms", "aws:kms:dsse").contains(encryption)) {
            problems.add("--backup-s3-sse: expected AES256, aws:kms or aws:kms:dsse, found " + encryption);
        } else if (!kmsKeyId.isEmpty() && encryption.equals("AES256")) {
            problems.add("--backup-s3-sse-kms-key-id does not apply to --backup-s3-sse=AES256");
        }
    }
}
