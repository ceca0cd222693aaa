package io.metastore.server.internal.features.backup.s3;

import com.google.common.base.Suppliers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;

/**
 * Selects the credentials in the order of the SDK's default chain. That chain cannot be used, because it assumes roles
 * with its own STS client, which ignores the endpoint, region, CA and proxy.
 */
final class S3Credentials {
    private static final String SESSION = "metastore";

    private final S3Settings settings;
    private final ProfileFile profiles;
    private final Region region;
    private final SdkHttpClient http;

    S3Credentials(S3Settings settings, Region region, SdkHttpClient http) {
        this.settings = settings;
        this.profiles = settings.profiles();
        this.region = region;
        this.http = http;
    }

    AwsCredentialsProvider provider() {
        List<AwsCredentialsProvider> chain =
                new ArrayList<>(List.of(lazy("environment", S3Credentials::ofEnvironment)));
        Optional<String> token = settings.get("aws.webIdentityTokenFile", "AWS_WEB_IDENTITY_TOKEN_FILE");
        Optional<String> role = settings.get("aws.roleArn", "AWS_ROLE_ARN");
        if (token.isPresent() && role.isPresent()) {
            String session =
                    settings.get("aws.roleSessionName", "AWS_ROLE_SESSION_NAME").orElse(SESSION);
            chain.add(lazy("web identity", () -> roles().withToken(role.get(), session, null, Path.of(token.get()))));
        } else {
            chain.add(lazy("profile", () -> ofProfile(settings.profileName(), new HashSet<>())));
            // The machine's own role must not stand in for a configured role that fails.
            if (profiles.profile(settings.profileName())
                    .flatMap(profile -> profile.property("role_arn"))
                    .isEmpty()) {
                chain.add(lazy("container", () -> ofSource("EcsContainer")));
                chain.add(lazy("instance", () -> ofSource("Ec2InstanceMetadata")));
            }
        }
        return AwsCredentialsProviderChain.builder().credentialsProviders(chain).build();
    }

    /** A source that is configured wrongly must not fail the sources before it. */
    private static AwsCredentialsProvider lazy(String name, Supplier<AwsCredentialsProvider> factory) {
        Supplier<AwsCredentialsProvider> provider = Suppliers.memoize(factory::get);
        return new AwsCredentialsProvider() {
            @Override
            public AwsCredentials resolveCredentials() {
                return provider.get().resolveCredentials();
            }

            @Override
            public String toString() {
                return name; // the chain's error message names each provider
            }
        };
    }

    private AwsCredentialsProvider ofProfile(String name, Set<String> visited) {
        Profile profile = profiles.profile(name)
                .orElseThrow(() -> SdkClientException.create("the AWS profile " + name + " does not exist"));
        String role = profile.property("role_arn").orElse(null);
        if (role == null) {
            return ProfileCredentialsProvider.builder()
                    .profileFile(profiles)
                    .profileName(name)
                    .build();
        }
        if (!visited.add(name)) {
            throw SdkClientException.create("the AWS profile " + name + " is its own source_profile");
        }
        String session = profile.property("role_session_name").orElse(SESSION);
        Integer seconds = durationSeconds(profile);
        Optional<String> token = profile.property("web_identity_token_file");
        if (token.isPresent()) {
            return roles().withToken(role, session, seconds, Path.of(token.get()));
        }
        AwsCredentialsProvider source = profile.property("source_profile")
                .map(parent -> ofProfile(parent, visited))
                .orElseGet(() -> ofSource(profile.property("credential_source").orElse("")));
        return roles().withCredentials(
                        role, session, seconds, profile.property("external_id").orElse(null), source);
    }

    private static @Nullable Integer durationSeconds(Profile profile) {
        try {
            return profile.property("duration_seconds").map(Integer::valueOf).orElse(null);
        } catch (NumberFormatException invalid) {
            throw SdkClientException.create(
                    "duration_seconds of the AWS profile " + profile.name() + " is not a number", invalid);
        }
    }

    private AwsCredentialsProvider ofSource(String source) {
        return switch (source.toLowerCase(Locale.ROOT)) {
            case "environment" -> ofEnvironment();
            case "ecscontainer" -> ContainerCredentialsProvider.builder().build();
            case "ec2instancemetadata" ->
                InstanceProfileCredentialsProvider.builder()
                        .profileFile(profiles)
                        .profileName(settings.profileName())
                        .build();
            default -> throw SdkClientException.create("role_arn needs a source_profile or a known credential_source");
        };
    }

    private static AwsCredentialsProvider ofEnvironment() {
        return AwsCredentialsProviderChain.of(
                SystemPropertyCredentialsProvider.create(), EnvironmentVariableCredentialsProvider.create());
    }

    private StsRoles roles() {
        if (S3Credentials.class.getClassLoader().getResource("software/amazon/awssdk/services/sts/StsClient.class")
                == null) {
            throw SdkClientException.create("assuming a role needs software.amazon.awssdk:sts on the class path");
        }
        return new StsRoles(settings, region, http);
    }
}
