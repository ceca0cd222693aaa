package io.metastore.server.internal.features.backup.s3;

import io.metastore.internal.tls.CredentialFiles;
import io.metastore.internal.tls.TextFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleWithWebIdentityCredentialsProvider;
import software.amazon.awssdk.services.sts.model.AssumeRoleWithWebIdentityRequest;

/** Assumes roles through the configured STS endpoint. Only this class needs the SDK's optional STS module. */
record StsRoles(S3Settings settings, Region region, SdkHttpClient http) {
    /** Only S3's own hosts: customers' load balancers and instances have names in the same domain. */
    static final Pattern AWS_HOST = Pattern.compile(
            "(?i)(.+\\.)?(s3(-fips|-accelerate|-accesspoint|-external-1|express-[\\w-]+)?)(\\.dualstack)?([.-][a-z]{2}(-[a-z]+)+-\\d+)?(\\.vpce)?\\.amazonaws\\.com(\\.cn)?");

    /** Reads the token again for each renewal. */
    AwsCredentialsProvider withToken(String role, String session, @Nullable Integer seconds, Path tokenFile) {
        return StsAssumeRoleWithWebIdentityCredentialsProvider.builder()
                .stsClient(client(AnonymousCredentialsProvider.create()))
                .refreshRequest(() -> AssumeRoleWithWebIdentityRequest.builder()
                        .roleArn(role)
                        .roleSessionName(session)
                        .durationSeconds(seconds)
                        .webIdentityToken(token(tokenFile))
                        .build())
                .build();
    }

    AwsCredentialsProvider withCredentials(
            String role,
            String session,
            @Nullable Integer seconds,
            @Nullable String externalId,
            AwsCredentialsProvider source) {
        return StsAssumeRoleCredentialsProvider.builder()
                .stsClient(client(source))
                .refreshRequest(request -> request.roleArn(role)
                        .roleSessionName(session)
                        .durationSeconds(seconds)
                        .externalId(externalId))
                .build();
    }

    private static String token(Path file) {
        try {
            return TextFiles.decode(CredentialFiles.read(file)).strip();
        } catch (IOException failure) {
            throw SdkClientException.create("cannot read the web identity token " + file + ": " + failure, failure);
        }
    }

    private StsClient client(AwsCredentialsProvider credentials) {
        Optional<URI> endpoint = settings.endpoint("Sts");
        boolean onAws = settings.s3Endpoint()
                .map(s3 -> AWS_HOST.matcher(String.valueOf(s3.getHost())).matches())
                .orElse(true);
        // The token may be meant for AWS or for the store, and the other one must not receive it.
        if (endpoint.isEmpty() && !onAws) {
            throw SdkClientException.create("set AWS_ENDPOINT_URL_STS to assume a role for a store outside AWS");
        }
        StsClientBuilder client = StsClient.builder()
                .httpClient(http)
                .region(region)
                .credentialsProvider(credentials)
                .overrideConfiguration(
                        calls -> calls.defaultProfileFile(settings.profiles()).retryStrategy(RetryMode.STANDARD));
        endpoint.ifPresent(client::endpointOverride);
        return client.build();
    }
}
