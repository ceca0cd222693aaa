package io.metastore.server.internal.features.backup.s3;

import io.metastore.internal.tls.DefaultCas;
import io.metastore.internal.tls.Pem;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * Sends the requests to S3 and STS. Uploads have their own client, because the read timeout is per client: a proxy
 * hides the progress of an upload, and a store is silent while it joins the parts. {@link S3Upload} limits their time.
 */
final class HttpTransport implements SdkHttpClient {
    static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    private final SdkHttpClient uploads;
    private final SdkHttpClient others;

    HttpTransport(S3Settings settings, Duration idleTimeout) throws IOException {
        Proxies proxies = new Proxies(settings.environment());
        Apache5HttpClient.Builder client = Apache5HttpClient.builder()
                .connectionTimeout(Duration.ofSeconds(10))
                .expectContinueEnabled(false)
                .useIdleConnectionReaper(false) // it would keep a replaced client from being collected
                .proxyConfiguration(ProxyConfiguration.builder()
                        .useEnvironmentVariableValues(false)
                        .useSystemPropertyValues(false)
                        .build())
                .httpRoutePlanner(proxies)
                .credentialsProvider(proxies.logins());
        if (!settings.caFile().isEmpty()) {
            client.tlsTrustManagersProvider(trust(settings)::getTrustManagers);
        }
        uploads = client.socketTimeout(
                        S3Upload.timeout(idleTimeout, S3Upload.MIN_PART_BYTES, S3Upload.MIN_BYTES_PER_TIMEOUT))
                .build();
        others = client.socketTimeout(idleTimeout).build();
    }

    private static TrustManagerFactory trust(S3Settings settings) throws IOException {
        try {
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(DefaultCas.storeOf(Pem.certificates(settings.caBytes().toByteArray())));
            return trust;
        } catch (GeneralSecurityException unusable) {
            throw new IOException(
                    "cannot use the CA file " + settings.caFile() + ": " + unusable.getMessage(), unusable);
        }
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        SdkHttpRequest head = request.httpRequest();
        boolean isUpload = head.method() == SdkHttpMethod.PUT
                || (head.method() == SdkHttpMethod.POST
                        && head.rawQueryParameters().containsKey("uploadId"));
        // Without this header, HttpClient offers a plain store an upgrade to TLS, which Envoy refuses.
        SdkHttpRequest keptAlive =
                head.toBuilder().putHeader("Connection", "keep-alive").build();
        return (isUpload ? uploads : others)
                .prepareRequest(HttpExecuteRequest.builder()
                        .request(keptAlive)
                        .contentStreamProvider(request.contentStreamProvider().orElse(null))
                        .build());
    }

    @Override
    public void close() {
        uploads.close();
        others.close();
    }
}
