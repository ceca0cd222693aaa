package io.metastore.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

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
    private static final Pattern URL = Pattern.compile("(?i:s3)://([\\w.-]+)(?:/+([^?]*?)/*)?");
    /** The start of a URL, or of a mistyped one. A single letter before a colon is a Windows drive. */
    private static final Pattern SCHEME =
            Pattern.compile("(?i)[\\s\"']*([a-z][a-z0-9+.-]+:[/\\\\]+|s3[an]?[:;]+/*|(?:s3[an]?|https?|gs)//|arn:)");

    private static final Pattern ENDPOINT =
            Pattern.compile("(?i:https?)://([a-zA-Z0-9.-]+|\\[[0-9a-fA-F:.]+])(:\\d{1,5})?(/[\\w./-]*)?");

    /** Returns empty for a path. The problems never repeat a URL, because a wrong one may contain a secret. */
    public static Optional<S3Config> parse(String location, Function<Flag, String> settings, List<String> problems) {
        if (!resemblesUrl(location)) {
            return Optional.empty();
        }
        Matcher url = URL.matcher(location);
        if (!url.matches()) {
            problems.add("the backup location must be a path or s3://bucket/prefix" + hint(location));
            return Optional.empty();
        }
        List<String> segments = Stream.of(keyAsTyped(location).split("/"))
                .filter(segment -> !segment.isEmpty() && !segment.equals("."))
                .toList();
        if (segments.contains("..")) {
            problems.add("the prefix of an s3:// URL must not contain \"..\"");
            return Optional.empty();
        }
        String kmsKeyId = settings.apply(Flag.BACKUP_S3_SSE_KMS_KEY_ID);
        String encryption = settings.apply(Flag.BACKUP_S3_SSE);
        S3Config config = new S3Config(
                url.group(1),
                String.join("/", segments),
                settings.apply(Flag.BACKUP_S3_ENDPOINT),
                settings.apply(Flag.BACKUP_S3_REGION),
                settings.apply(Flag.BACKUP_S3_ADDRESSING),
                settings.apply(Flag.BACKUP_S3_CA_FILE),
                encryption.isEmpty() && !kmsKeyId.isEmpty() ? "aws:kms" : encryption,
                kmsKeyId);
        config.check(problems);
        return Optional.of(config);
    }

    /** Whether a location is meant as a URL, even a mistyped or unsupported one. */
    public static boolean resemblesUrl(String location) {
        return location.contains("://") || SCHEME.matcher(location).lookingAt();
    }

    private static String hint(String location) {
        Matcher start = SCHEME.matcher(location);
        String scheme = start.lookingAt() ? start.group() : "";
        if (scheme.isEmpty() || scheme.equalsIgnoreCase("s3://")) {
            return ", without credentials, port or query";
        }
        return ", but it starts with \"" + scheme + "\"; "
                + (scheme.toLowerCase(Locale.ROOT).contains("s3")
                        ? "start a directory of that name with ./"
                        : "pass the address of an S3-compatible store in --backup-s3-endpoint");
    }

    /**
     * Returns these settings with the key exactly as the URL spells it. {@link #parse} drops empty and {@code .} segments,
     * because some stores do so when they write, but not when they list.
     */
    public S3Config withKeyOf(String url) {
        return new S3Config(bucket, keyAsTyped(url), endpoint, region, addressing, caFile, encryption, kmsKeyId);
    }

    private static String keyAsTyped(String location) {
        Matcher url = URL.matcher(location);
        return url.matches() ? Objects.requireNonNullElse(url.group(2), "") : "";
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
