package io.metastore.server.internal.features.backup.s3;

import com.google.protobuf.ByteString;
import io.metastore.internal.tls.CredentialFiles;
import io.metastore.server.config.S3Config;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileLocation;

/** The flags, AWS variables and file contents that configure a client. Two instances are equal unless a file changed. */
record S3Settings(
        S3Config config,
        Map<String, String> environment,
        String credentialsText,
        String configText,
        ByteString caBytes) {
    private static final Pattern KEY = Pattern.compile("(?m)^\\w+(?=[ \\t]*=)");

    static S3Settings read(S3Config config, Map<String, String> environment) throws IOException {
        String caFile = caFile(config, environment);
        return new S3Settings(
                config,
                environment,
                readIfPresent(ProfileFileLocation.credentialsFilePath()),
                readIfPresent(ProfileFileLocation.configurationFilePath()),
                caFile.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(CredentialFiles.read(Path.of(caFile))));
    }

    /** As in the SDK, an unreadable file counts as absent: the home directory may belong to another user. */
    private static String readIfPresent(Path file) throws IOException {
        return Files.isRegularFile(file) && Files.isReadable(file)
                ? new String(CredentialFiles.read(file), StandardCharsets.UTF_8)
                : "";
    }

    /** Empty for the JVM's default trust. */
    String caFile() {
        return caFile(config, environment);
    }

    private static String caFile(S3Config config, Map<String, String> environment) {
        return config.caFile().isEmpty() ? environment.getOrDefault("AWS_CA_BUNDLE", "") : config.caFile();
    }

    ProfileFile profiles() {
        return ProfileFile.aggregator()
                .addFile(
                        parse(credentialsText, ProfileFile.Type.CREDENTIALS, ProfileFileLocation.credentialsFilePath()))
                .addFile(parse(configText, ProfileFile.Type.CONFIGURATION, ProfileFileLocation.configurationFilePath()))
                .build();
    }

    private static ProfileFile parse(String text, ProfileFile.Type type, Path file) {
        // The AWS CLI ignores the letter case of keys, and the Java SDK does not.
        String normalized = KEY.matcher(text).replaceAll(key -> key.group().toLowerCase(Locale.ROOT));
        try {
            return ProfileFile.builder()
                    .content(new ByteArrayInputStream(normalized.getBytes(StandardCharsets.UTF_8)))
                    .type(type)
                    .build();
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(
                    "the AWS SDK cannot parse %s (it expects UTF-8 without a byte order mark): %s"
                            .formatted(file, invalid.getMessage()),
                    invalid);
        }
    }

    String profileName() {
        return get("aws.profile", "AWS_PROFILE").orElse("default");
    }

    Optional<String> get(String property, String variable) {
        return Optional.ofNullable(System.getProperty(property, environment.get(variable)))
                .map(String::strip)
                .filter(value -> !value.isEmpty());
    }

    /** Keeps a missing or half-written file from sending requests to AWS or elsewhere instead of the intended endpoint. */
    void requireEndpoints(@Nullable S3Settings previous) throws IOException {
        if (previous != null
                && (changes(previous.s3Endpoint(), s3Endpoint())
                        || changes(previous.endpoint("Sts"), endpoint("Sts")))) {
            throw new IOException("changing or removing an endpoint needs a restart");
        }
        if (s3Endpoint().isPresent() || ignoresEndpoints()) {
            return;
        }
        if (get("aws.configFile", "AWS_CONFIG_FILE").isPresent()
                && !Files.isReadable(ProfileFileLocation.configurationFilePath())) {
            throw new IOException("AWS_CONFIG_FILE is not readable, and may set the endpoint");
        }
        if (!profileName().equals("default")
                && profiles().profile(profileName()).isEmpty()) {
            throw new IOException("the AWS profile " + profileName() + " does not exist, and may set the endpoint");
        }
    }

    private static boolean changes(Optional<URI> before, Optional<URI> after) {
        return before.isPresent() && !before.equals(after);
    }

    Optional<URI> s3Endpoint() {
        return config.endpoint().isEmpty() ? endpoint("S3") : Optional.of(URI.create(config.endpoint()));
    }

    /** The configured endpoint of {@code S3} or {@code Sts}, in the order of precedence that all AWS SDKs use. */
    Optional<URI> endpoint(String service) {
        if (ignoresEndpoints()) {
            return Optional.empty();
        }
        ProfileFile profiles = profiles();
        Optional<Profile> profile = profiles.profile(profileName());
        String key = service.toLowerCase(Locale.ROOT) + ".endpoint_url";
        return get("aws.endpointUrl" + service, "AWS_ENDPOINT_URL_" + service.toUpperCase(Locale.ROOT))
                .or(() -> get("aws.endpointUrl", "AWS_ENDPOINT_URL"))
                .or(() -> profile.flatMap(each -> each.property("services"))
                        .flatMap(name -> profiles.getSection("services", name))
                        .flatMap(section -> section.property(key)))
                .or(() -> profile.flatMap(each -> each.property(key).or(() -> each.property("endpoint_url"))))
                .map(URI::create);
    }

    private boolean ignoresEndpoints() {
        return get("aws.ignoreConfiguredEndpointUrls", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")
                .or(() -> profiles()
                        .profile(profileName())
                        .flatMap(profile -> profile.property("ignore_configured_endpoint_urls")))
                .map(Boolean::parseBoolean)
                .orElse(false);
    }

    /** Omits the files and variables, which hold secrets. */
    @Override
    public String toString() {
        return config.toString();
    }
}
