package io.metastore.server.internal.features.backup.s3;

import io.metastore.server.config.S3Config;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;

/** Configures the SDK for AWS and for compatible stores. */
final class S3Clients {

    /** Shared, because the SDK's default gives each client threads that outlive its replacement. */
    private static final ScheduledThreadPoolExecutor TIMER = timer();

    private S3Clients() {}

    private static ScheduledThreadPoolExecutor timer() {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
                2, Thread.ofPlatform().daemon().name("backup-timeout-", 0).factory());
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(10, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    static S3Client create(S3Settings settings, Duration idleTimeout) throws IOException {
        HttpTransport http = new HttpTransport(settings, idleTimeout);
        S3Config config = settings.config();
        Optional<URI> endpoint = settings.s3Endpoint();
        boolean custom = endpoint.isPresent();
        Region region = config.region().isEmpty() ? defaultRegion(settings, custom) : Region.of(config.region());

        S3ClientBuilder client = S3Client.builder()
                .httpClientBuilder(defaults -> http) // so that it closes with the S3 client
                .region(region)
                .credentialsProvider(new S3Credentials(settings, region, http).provider())
                // Compatible stores reject the default CRC trailers and chunked signing. Uploads carry Content-MD5
                // instead.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(S3Configuration.builder()
                        .chunkedEncodingEnabled(false)
                        .profileFile(settings.profiles())
                        // Expect: 100-continue costs a round trip, and 3 s if a proxy ignores it.
                        .expectContinueEnabled(false)
                        .pathStyleAccessEnabled(config.addressing().equals("path")
                                || (custom && config.addressing().equals("auto")))
                        .build())
                .overrideConfiguration(calls -> calls.retryStrategy(RetryMode.STANDARD)
                        .scheduledExecutorService(TIMER)
                        .defaultProfileFile(settings.profiles()));
        endpoint.ifPresent(client::endpointOverride);
        return client.build();
    }

    /** The region of an EC2 instance says nothing about a custom endpoint. */
    private static Region defaultRegion(S3Settings settings, boolean customEndpoint) {
        AwsRegionProvider configured = customEndpoint
                ? new AwsRegionProviderChain(
                        new SystemSettingsRegionProvider(),
                        new AwsProfileRegionProvider(settings::profiles, settings.profileName()))
                : DefaultAwsRegionProviderChain.builder()
                        .profileFile(settings::profiles)
                        .profileName(settings.profileName())
                        .build();
        return new AwsRegionProviderChain(
                        configured,
                        () -> Region.of(settings.environment().getOrDefault("AWS_DEFAULT_REGION", "us-east-1")))
                .getRegion();
    }
}
