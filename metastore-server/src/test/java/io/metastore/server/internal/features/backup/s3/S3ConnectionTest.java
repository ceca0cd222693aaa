package io.metastore.server.internal.features.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import io.metastore.server.config.S3Config;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Upload;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.process.Eventually;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bouncycastle.asn1.x509.GeneralName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Timeouts, TLS, credentials and proxies, against an HTTPS store. */
@Timeout(120)
@DisabledIfEnvironmentVariable(named = "AWS_ACCESS_KEY_ID", matches = ".+")
@DisabledIfEnvironmentVariable(named = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", matches = ".+")
@DisabledIfEnvironmentVariable(named = "AWS_CONTAINER_CREDENTIALS_FULL_URI", matches = ".+")
@Tag("long")
class S3ConnectionTest {
    private static final int PART_BYTES = 5 << 20;
    private static final String LOGIN = "Basic dXNlcjpwYXNz";

    @TempDir
    Path directory;

    private final Map<String, String> environment = new ConcurrentHashMap<>();
    private IsolatedSdk sdk;
    private TestCa ca;
    private FakeS3 s3;
    private BackupStorage storage;

    @BeforeEach
    void start() throws IOException {
        sdk = new IsolatedSdk(directory);
        ca = new TestCa(directory, "store");
        s3 = storeWith(ca.issue("s3"));
        environment.put("AWS_CA_BUNDLE", ca.certificate().toString());
        environment.put("AWS_ENDPOINT_URL", s3.endpoint());
        storage = s3.open(HttpTransport.IDLE_TIMEOUT, environment);
    }

    private static FakeS3 storeWith(TestCa.Issued issued) throws IOException {
        return new FakeS3(((JdkSslContext) SslContextBuilder.forServer(
                                issued.certificate().toFile(), issued.key().toFile())
                        .sslProvider(SslProvider.JDK)
                        .build())
                .context());
    }

    @AfterEach
    void stop() {
        storage.close();
        s3.close();
        sdk.close();
    }

    @Test
    void retriesAnUploadThatTheStoreStopsReading() throws Exception {
        AtomicBoolean stalled = new AtomicBoolean();
        s3.rule = (exchange, key) -> {
            if (!stalled.getAndSet(true)) {
                new CountDownLatch(1).await();
            }
            return 0;
        };
        upload(Duration.ofSeconds(4)); // the limit for the slowest link would exceed the test's timeout
    }

    @ParameterizedTest
    @CsvSource({"PUT", "GET"})
    void failsIfTheStoreNeverResponds(String method) {
        s3.rule = (exchange, key) -> {
            new CountDownLatch(1).await();
            return 0;
        };
        try (BackupStorage impatient = s3.open(Duration.ofMillis(250), environment)) {
            ThrowingCallable request =
                    method.equals("PUT") ? () -> impatient.root().write(new byte[1]) : impatient.root()::list;
            assertThatThrownBy(request).hasMessageMatching("(?s).*(timeout|timed out).*");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 501", "false, 403"})
    void adaptsToAStoreThatRefusesALargeUploadWithoutReadingIt(boolean refusesCondition, int status)
            throws IOException {
        s3.refusesEarly = true;
        s3.rule = (exchange, key) -> {
            String query = Objects.toString(exchange.getRequestURI().getQuery(), "");
            boolean creates =
                    query.isEmpty() || (exchange.getRequestMethod().equals("POST") && query.contains("uploadId"));
            return creates && exchange.getRequestHeaders().containsKey("If-None-Match") == refusesCondition
                    ? status
                    : 0;
        };

        try (Upload upload = storage.root().resolve("large").create(PART_BYTES)) {
            upload.write(ByteBuffer.allocate(PART_BYTES));
            if (refusesCondition) {
                upload.commitNew();
            } else {
                upload.commit();
            }
        }

        assertThat(s3.objects).containsOnlyKeys("p/large");
        assertThat(s3.objects.get("p/large")).hasSize(PART_BYTES);
    }

    @Test
    void completesAnUploadThatOutlastsTheTimeout() throws Exception {
        s3.rule = (exchange, key) -> {
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            for (int i = 0; i < 40; i++) {
                body.write(exchange.getRequestBody().readNBytes(PART_BYTES / 40));
                Thread.sleep(110); // the link's rate
            }
            exchange.setStreams(new ByteArrayInputStream(body.toByteArray()), null);
            return 0;
        };
        upload(Duration.ofSeconds(1));
    }

    private void upload(Duration idleTimeout) throws Exception {
        S3Config config = new S3Config("bucket", "f", s3.endpoint(), "us-east-1", "auto", "", "", "");
        try (BackupStorage impatient = new S3Storage(config, Duration.ofMinutes(1), idleTimeout, environment)) {
            FakeS3.Rule trouble = s3.rule;
            s3.rule = (exchange, key) -> exchange.getRequestMethod().equals("PUT") ? trouble.apply(exchange, key) : 0;
            // Only requests to a store that has responded are retried for long.
            Eventually.answer(Duration.ofMinutes(1), impatient.root()::list);
            impatient.root().write(new byte[PART_BYTES]);
        }
        assertThat(s3.objects.get("f")).hasSize(PART_BYTES);
    }

    @Test
    void downloadsThatAreClosedEarlyDoNotExhaustThePool() throws IOException {
        s3.objects.put("p/f", new byte[1 << 20]);
        for (int i = 0; i < 60; i++) { // the pool has 50 connections
            try (InputStream download = storage.root().resolve("f").open(0)) {
                assertThat(download.read()).isZero();
            }
        }
    }

    @Test
    void refusesACertificateForAnotherHost() throws IOException {
        try (FakeS3 other = storeWith(ca.issueFor("other", new GeneralName(GeneralName.dNSName, "other.test")));
                BackupStorage misled = other.open(HttpTransport.IDLE_TIMEOUT, environment)) {
            assertThatThrownBy(() -> misled.root().write(new byte[1]))
                    .hasMessageContaining("subject alternative names");
            assertThat(other.objects).isEmpty();
        }
    }

    @Test
    void reloadsTheCaFileAndOutlastsAnUnusableOne() throws IOException {
        Path bundle = directory.resolve("bundle");
        environment.put("AWS_CA_BUNDLE", bundle.toString());
        assertThatThrownBy(this::accessKey).hasMessageContaining(bundle.toString());
        String other = windows(Files.readString(new TestCa(directory, "other").certificate()));
        Files.writeString(bundle, other);
        assertThatThrownBy(this::accessKey).hasMessageContaining("PKIX");

        Files.writeString(bundle, other + windows(Files.readString(ca.certificate())));
        assertThat(accessKey()).isEqualTo("test");
        Files.writeString(bundle, "");
        assertThat(accessKey()).isEqualTo("test");
    }

    @Test
    void readsACredentialsFileThatAppearsOrChangesLater() throws IOException {
        Files.delete(sdk.credentials);
        assertThatThrownBy(this::accessKey).hasMessageContaining("credentials");
        Files.writeString(sdk.credentials, IsolatedSdk.keys("default", "first"));
        assertThat(accessKey()).isEqualTo("first");
        Files.writeString(
                sdk.credentials,
                "# Ren\u00e9\r\n" + IsolatedSdk.keys("default", "second").replace("\n", "\r\n"),
                StandardCharsets.ISO_8859_1);
        assertThat(accessKey()).isEqualTo("second");
    }

    @ParameterizedTest
    @CsvSource({"credentials,UTF-8", "credentials,UTF-16LE", "config,UTF-8"})
    void namesAFileThatTheSdkCannotParse(String name, Charset charset) throws IOException {
        Path file = Files.writeString(directory.resolve(name), windows(IsolatedSdk.keys("default", "hidden")), charset);

        assertThatThrownBy(this::accessKey)
                .hasMessageContainingAll(file.toString(), "byte order mark", "line 1")
                .hasMessageNotContaining("hidden");
    }

    @Test
    void ignoresTheLetterCaseOfKeysButNotOfValues() throws IOException {
        Files.writeString(sdk.credentials, "[default]\nAWS_ACCESS_KEY_ID=MixedCase\nAws_Secret_Access_Key = x\n");

        assertThat(accessKey()).isEqualTo("MixedCase");
    }

    @Test
    void sendsTheTokenToTheConfiguredEndpoint() throws IOException {
        useToken();
        assertThat(accessKey()).isEqualTo("AssumeRoleWithWebIdentity");
        assertThat(s3.stsRequests)
                .singleElement()
                .asString()
                .contains("WebIdentityToken=jwt&")
                .doesNotContain("DurationSeconds");
    }

    @Test
    void assumesTheRolesOfProfilesAtTheEndpointOfTheProfile() throws IOException {
        try (FakeS3 sts = new FakeS3(null)) {
            confineTo(sts);
            Files.delete(sdk.credentials);
            Files.writeString(sdk.config, """
                    [default]
                    role_arn = second
                    source_profile = web
                    external_id = outer
                    duration_seconds = 900
                    services = private
                    [profile web]
                    role_arn = first
                    duration_seconds = 7200
                    web_identity_token_file = %s
                    [services private]
                    sts =
                      endpoint_url = %s
                    """.formatted(tokenFile(), sts.endpoint()));
            assertThat(accessKey()).isEqualTo("AssumeRole");
            assertThat(String.join("", sts.stsRequests)).containsSubsequence("=first", "=jwt&", "=second", "=outer");
            assertThat(String.join("", sts.stsRequests))
                    .containsSubsequence("DurationSeconds=7200&", "DurationSeconds=900&");
        }
    }

    @Test
    void namesADurationThatIsNoNumber() throws IOException {
        Files.delete(sdk.credentials);
        Files.writeString(sdk.config, "[default]\nrole_arn = r\nduration_seconds = 1h\n");

        assertThatThrownBy(this::accessKey).hasMessageContaining("duration_seconds of the AWS profile default");
    }

    @ParameterizedTest
    @CsvSource({"false,set AWS_ENDPOINT_URL_STS", "true,307"})
    void neverSendsTheTokenToAGuessedOrRedirectedEndpoint(boolean redirect, String message) throws IOException {
        try (FakeS3 sts = new FakeS3(null);
                FakeS3 other = new FakeS3(null)) {
            useToken();
            confineTo(other);
            if (redirect) {
                environment.put("AWS_ENDPOINT_URL_STS", sts.endpoint());
                sts.rule = (exchange, key) -> {
                    exchange.getResponseHeaders().set("Location", other.endpoint() + "/");
                    return 307;
                };
            }
            assertThatThrownBy(this::accessKey).hasMessageContaining(message).hasMessageNotContainingAny("jwt", "IMDS");
            assertThat(other.stsRequests).isEmpty();
            assertThat(s3.stsRequests).isEmpty();
        }
    }

    @Test
    void missingOrTruncatedConfigFileDoesNotSelectAws() throws IOException {
        try (FakeS3 proxy = new FakeS3(null)) {
            confineTo(proxy);
            storage = new S3Storage(
                    new S3Config("bucket", "f", "", "us-east-1", "auto", "", "", ""),
                    Duration.ZERO,
                    HttpTransport.IDLE_TIMEOUT,
                    environment);
            assertThatThrownBy(this::accessKey).hasMessageContaining("AWS_CONFIG_FILE");
            Files.writeString(sdk.config, "[default]\nendpoint_url = " + s3.endpoint());
            assertThat(accessKey()).isEqualTo("test");
            Files.writeString(sdk.config, "");
            assertThat(accessKey()).isEqualTo("test");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "s3,true",
        "s3-fips.dualstack.us-gov-west-1,true",
        "bucket.vpce-1.s3.eu-west-1.vpce,true",
        "s3-1.eu-west-1.elb,false",
        "ec2-1.compute,false"
    })
    void recognizesOnlyTheHostNamesOfS3(String name, boolean matches) {
        assertThat(StsRoles.AWS_HOST.matcher(name + ".amazonaws.com").matches()).isEqualTo(matches);
    }

    /** Removes the STS endpoint. A request that then went to AWS would end at this proxy. */
    private void confineTo(FakeS3 proxy) {
        environment.remove("AWS_ENDPOINT_URL");
        environment.putAll(Map.of("HTTPS_PROXY", proxy.endpoint(), "NO_PROXY", "127.0.0.1"));
    }

    @Test
    void sendsTheLoginToAPlainProxyWithoutAChallenge() throws IOException {
        try (FakeS3 proxy = new FakeS3(null);
                FakeS3 store = new FakeS3(null);
                BackupStorage plain = store.open(
                        HttpTransport.IDLE_TIMEOUT, Map.of("HTTP_PROXY", "user:pass@127.0.0.1:" + proxy.port()))) {
            List<Headers> requests = new CopyOnWriteArrayList<>();
            proxy.rule = (exchange, key) -> {
                requests.add(exchange.getRequestHeaders());
                return 0;
            };
            plain.root().write(new byte[1]);
            plain.root().list();

            assertThat(requests)
                    .extracting(head -> head.getFirst("Proxy-Authorization"))
                    .containsExactly(LOGIN, LOGIN);
        }
    }

    /** Envoy refuses a request that offers an upgrade to TLS, which HttpClient does by default. */
    @Test
    void offersAPlainStoreNoUpgrade() throws IOException {
        try (FakeS3 store = new FakeS3(null);
                BackupStorage plain = store.open(HttpTransport.IDLE_TIMEOUT, Map.of())) {
            store.rule = (exchange, key) -> exchange.getRequestHeaders().containsKey("Upgrade") ? 403 : 0;

            assertThatCode(plain.root()::list).doesNotThrowAnyException();
        }
    }

    @Test
    void tunnelsThroughTheHttpsProxyWithoutAChallenge() throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            environment.put("https_proxy", "user:pass@127.0.0.1:" + proxy.getLocalPort());
            FutureTask<String> request = new FutureTask<>(this::accessKey);
            new Thread(request).start();
            proxy.setSoTimeout(60_000);
            try (Socket client = proxy.accept();
                    Socket store = new Socket(proxy.getInetAddress(), s3.port())) {
                BufferedReader head =
                        new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8));
                assertThat(head.lines().takeWhile(line -> !line.isEmpty()))
                        .contains("CONNECT 127.0.0.1:" + s3.port() + " HTTP/1.1", "Proxy-Authorization: " + LOGIN);
                client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.UTF_8));
                new Thread(new FutureTask<>(() -> client.getInputStream().transferTo(store.getOutputStream()))).start();
                new Thread(new FutureTask<>(() -> store.getInputStream().transferTo(client.getOutputStream()))).start();
                assertThat(request.get()).isEqualTo("test");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "a.b.test,'x, .b.test',false",
        "b.test,B.test:443,false",
        "ab.test,b.test,true",
        "b.test,b.test:80,true",
        "b.test,*,false",
        "127.0.1.2,127.0.0.0/23,false",
        "127.0.2.2,127.0.0.0/23,true",
        "[::1],::1,false"
    })
    void selectsTheProxyByNoProxy(String host, String noProxy, boolean proxied) throws IOException {
        Proxies proxies = new Proxies(Map.of("HTTPS_PROXY", "http://proxy.test:3128", "no_proxy", noProxy));
        assertThat(proxies.proxyFor(URI.create("https://" + host)).isPresent()).isEqualTo(proxied);
    }

    private void useToken() throws IOException {
        Files.delete(sdk.credentials);
        environment.putAll(Map.of(
                "AWS_ROLE_ARN",
                "role",
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                tokenFile().toString()));
    }

    private Path tokenFile() throws IOException {
        return Files.writeString(directory.resolve("token"), windows("jwt\n"));
    }

    /** Sends a request, and returns the key that signed it. */
    private String accessKey() throws IOException {
        AtomicReference<String> header = new AtomicReference<>();
        s3.rule = (exchange, key) -> {
            header.set(exchange.getRequestHeaders().getFirst("Authorization"));
            return 0;
        };
        storage.root().write(new byte[1]);
        return header.get().replaceAll(".*Credential=(\\w+)/.*", "$1");
    }

    private static String windows(String text) {
        return "\uFEFF" + text.replace("\n", "\r\n");
    }
}
