package io.metastore.server.backup.s3;

import com.google.common.base.Strings;
import io.metastore.server.backup.store.StoreUnavailableException;
import io.metastore.server.config.S3Config;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Objects;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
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
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);
    /** Bounds each request attempt, because sockets have no write timeout. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(2);

    private S3Clients() {}

    static S3Client create(S3Config config) throws IOException {
        String endpoint = orEnvironment(orEnvironment(config.endpoint(), "AWS_ENDPOINT_URL_S3"), "AWS_ENDPOINT_URL");
        boolean custom = !endpoint.isEmpty();
        S3ClientBuilder client = S3Client.builder()
                .httpClientBuilder(http(orEnvironment(config.caFile(), "AWS_CA_BUNDLE")))
                .region(config.region().isEmpty() ? defaultRegion(custom) : Region.of(config.region()))
                // This supplier reloads a rotated credentials file.
                .credentialsProvider(DefaultCredentialsProvider.builder()
                        .profileFile(ProfileFileSupplier.defaultSupplier())
                        .build())
                // Compatible stores reject the default CRC trailers and chunked signing. Uploads carry Content-MD5
                // instead.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(S3Configuration.builder()
                        .chunkedEncodingEnabled(false)
                        // HttpURLConnection drops the error body of a refused Expect: 100-continue.
                        .expectContinueEnabled(false)
                        .pathStyleAccessEnabled(config.addressing().equals("path")
                                || (custom && config.addressing().equals("auto")))
                        .build())
                .overrideConfiguration(
                        calls -> calls.retryStrategy(RetryMode.STANDARD).apiCallAttemptTimeout(ATTEMPT_TIMEOUT));
        return (custom ? client.endpointOverride(URI.create(endpoint)) : client).build();
    }

    /** The region of an EC2 instance says nothing about a custom endpoint. */
    private static Region defaultRegion(boolean customEndpoint) {
        AwsRegionProvider configured = customEndpoint
                ? new AwsRegionProviderChain(new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
                : new DefaultAwsRegionProviderChain();
        return new AwsRegionProviderChain(
                        configured,
                        () -> Region.of(Objects.requireNonNullElse(System.getenv("AWS_DEFAULT_REGION"), "us-east-1")))
                .getRegion();
    }

    private static UrlConnectionHttpClient.Builder http(String caFile) throws IOException {
        UrlConnectionHttpClient.Builder http = UrlConnectionHttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(READ_TIMEOUT);
        if (caFile.isEmpty()) {
            return http;
        }
        try (InputStream in = Files.newInputStream(Path.of(caFile))) {
            KeyStore trustStore = KeyStore.getInstance(KeyStore.getDefaultType());
            trustStore.load(null, null);
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                trustStore.setCertificateEntry("ca" + trustStore.size(), certificate);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trustStore);
            return http.tlsTrustManagersProvider(trust::getTrustManagers);
        } catch (IOException | GeneralSecurityException unusable) {
            throw new StoreUnavailableException("cannot read the S3 CA file " + caFile + ": " + unusable, unusable);
        }
    }

    private static String orEnvironment(String setting, String variable) {
        return setting.isEmpty() ? Strings.nullToEmpty(System.getenv(variable)) : setting;
    }
}
