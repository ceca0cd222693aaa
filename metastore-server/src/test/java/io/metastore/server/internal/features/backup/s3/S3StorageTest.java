package io.metastore.server.internal.features.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.metastore.server.config.S3Config;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import io.metastore.server.internal.features.backup.store.Upload;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripted responses that a real store rarely gives. */
@Timeout(120)
@Tag("long")
class S3StorageTest {
    private static final Map<String, String> PROPERTIES =
            Map.of("aws.accessKeyId", "id", "aws.secretAccessKey", "secret", "aws.disableEc2Metadata", "true");
    private static final String CREATED =
            "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>";
    private static final int PART_BYTES = 5 << 20;

    private final Queue<HttpHandler> script = new ConcurrentLinkedQueue<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final List<Headers> headers = new CopyOnWriteArrayList<>();
    private volatile byte[] lastBody;
    private HttpServer server;
    private BackupStorage storage;
    private Location file;

    @BeforeEach
    void start() throws IOException {
        PROPERTIES.forEach(System::setProperty);
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> {
            lastBody = exchange.getRequestBody().readAllBytes();
            requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + lastBody.length);
            headers.add(exchange.getRequestHeaders());
            script.remove().handle(exchange);
        });
        server.start();
        open("bucket", Duration.ofSeconds(30));
    }

    private void open(String bucket, Duration retryTime) {
        String endpoint = "http://127.0.0.1:" + server.getAddress().getPort();
        storage = new S3Storage(
                new S3Config(bucket, "p", endpoint, "us-east-1", "auto", "", "aws:kms", "k"),
                retryTime,
                HttpTransport.IDLE_TIMEOUT,
                Map.of());
        file = storage.root().resolve("f");
    }

    @AfterEach
    void stop() {
        storage.close();
        server.stop(0);
        PROPERTIES.keySet().forEach(System::clearProperty);
    }

    @Test
    void uploadsWithEncryptionAndOnlyTheChecksumThatAllStoresAccept() throws IOException {
        respond(200, "");
        file.write("abc".getBytes(StandardCharsets.UTF_8));

        assertThat(requests).containsExactly("PUT /bucket/p/f 3");
        assertThat(headers.get(0).getFirst("Content-MD5")).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
        assertThat(headers.get(0).getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
                .isEqualTo("k");
        assertThat(headers.get(0).keySet()).noneMatch(name -> name.matches("(?i).*(checksum|trailer|expect).*"));
    }

    @Test
    void retriesAPartAfterThrottlingAndExpiredCredentials() throws IOException {
        respond(200, CREATED);
        refuse(503, "SlowDown");
        refuse(400, "ExpiredToken");
        respond(200, "");
        respond(200, "");
        refuse(200, "InternalError"); // S3 can fail a completion after it has sent the status
        respond(200, "<CompleteMultipartUploadResult/>");
        file.write(new byte[PART_BYTES + 1]);

        assertThat(script).isEmpty();
        assertThat(requests.subList(1, 4)).containsOnly("PUT /bucket/p/f?partNumber=1&uploadId=u " + PART_BYTES);
        assertThat(requests.get(4)).isEqualTo("PUT /bucket/p/f?partNumber=2&uploadId=u 1");
        assertThat(headers.get(0).getFirst("x-amz-server-side-encryption")).isEqualTo("aws:kms");
        assertThat(10_000L * S3Upload.partBytes(100L << 30)).isGreaterThan(100L << 30);
    }

    @Test
    void abortsFailedAndAbandonedUploads() throws IOException {
        respond(200, CREATED);
        refuse(403, "AccessDenied");
        respond(204, "");
        assertThatThrownBy(() -> file.write(new byte[PART_BYTES + 1]))
                .hasMessageContaining("s3://bucket/p/f: AccessDenied");

        respond(
                200,
                "<ListMultipartUploadsResult><Upload><Key>p/g</Key><UploadId>v</UploadId></Upload></ListMultipartUploadsResult>");
        respond(204, "");
        storage.root().deleteIncomplete();
        assertThat(requests).contains("DELETE /bucket/p/f?uploadId=u 0", "DELETE /bucket/p/g?uploadId=v 0");
    }

    @Test
    void listsAllPagesInOrder() throws IOException {
        String object = "<Contents><Key>p/%s</Key><Size>7</Size></Contents>";
        respond(
                200,
                "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"
                        + object.formatted("") + object.formatted("b") + "</ListBucketResult>");
        respond(
                200,
                "<ListBucketResult>" + object.formatted("a")
                        + "<CommonPrefixes><Prefix>p/d/</Prefix></CommonPrefixes></ListBucketResult>");
        Location.Listing listing = storage.root().list();

        assertThat(listing.files()).extracting(Location::name).containsExactly("a", "b");
        assertThat(listing.directories()).containsExactly(storage.root().resolve("d"));
        assertThat(requests.get(1)).contains("continuation-token=t");
    }

    @Test
    void resumesABrokenDownload() throws IOException {
        script.add(exchange -> {
            send(exchange, 200, 6, "abc");
            throw new IOException("closes the connection");
        });
        respond(206, "def");

        assertThat(file.open(0)).hasContent("abcdef");
        assertThat(headers.get(1).getFirst("Range")).isEqualTo("bytes=3-");
        assertThat(headers.get(1).getFirst("If-Match")).isEqualTo("e");
    }

    @Test
    void onlyAMissingKeyCountsAsMissing() throws IOException {
        refuse(404, "NoSuchKey");
        assertThat(file.exists()).isFalse();
        refuse(404, "NoSuchBucket");
        assertThatThrownBy(file::exists)
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("NoSuchBucket");
    }

    @Test
    void forbiddenKeyIsMissingIfTheListingLacksIt() throws IOException {
        for (int i = 0; i < 3; i++) {
            refuse(403, "AccessDenied");
            page(false, "f.1");
        }

        assertThat(file.exists()).isFalse();
        assertThatThrownBy(() -> file.open(0)).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(file::size).isInstanceOf(NoSuchFileException.class);
        assertThat(requests.get(1)).contains("prefix=p%2Ff");
    }

    @Test
    void forbiddenKeyIsARefusalIfItIsListedOrTheListingIsForbidden() {
        refuse(403, "AccessDenied");
        page(false, "f");
        refuse(403, "AccessDenied");
        assertThatThrownBy(() -> file.open(0)).hasMessageContaining("p/f: AccessDenied");

        refuse(403, "AccessDenied");
        refuse(403, "AccessDenied");
        assertThatThrownBy(file::exists).hasMessageContaining("p/f: AccessDenied");
    }

    @Test
    void readsAnObjectThatAppearsBetweenThe403AndTheListing() throws IOException {
        refuse(403, "AccessDenied");
        page(false, "f");
        respond(200, "abc");

        assertThat(file.open(0)).hasContent("abc");
    }

    @Test
    void continuesATruncatedPageWithoutATokenAfterItsLastName() throws IOException {
        respond(
                200,
                "<R><IsTruncated>true</IsTruncated><Contents><Key>p/a</Key><Size>7</Size></Contents>"
                        + "<CommonPrefixes><Prefix>p/b/</Prefix></CommonPrefixes></R>");
        page(true, "c");
        page(false, "d");

        assertThat(storage.root().list().files()).extracting(Location::name).containsExactly("a", "c", "d");
        assertThat(requests.get(0)).doesNotContain("start-after", "marker");
        assertThat(requests.get(1)).contains("start-after=p%2Fb%2F", "marker=p%2Fb%2F");
        assertThat(requests.get(2)).contains("start-after=p%2Fc", "marker=p%2Fc");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "<Contents><Key>p/a</Key><Size>7</Size></Contents>",
                "<NextContinuationToken>t</NextContinuationToken>"
            })
    void listingThatDoesNotAdvanceIsAnOutage(String content) {
        for (int i = 0; i < 2; i++) {
            respond(200, "<R><IsTruncated>true</IsTruncated>" + content + "</R>");
        }

        assertThatThrownBy(storage.root()::list)
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("truncates the listing");
    }

    @ParameterizedTest
    @CsvSource({
        "409,OperationAborted,false",
        "409,ConditionalRequestConflict,false",
        "400,IncompleteBody,false",
        "400,BadDigest,false",
        "409,FileImmutable,true",
        "412,PreconditionFailed,true"
    })
    void onlyAPermanentErrorIsARefusal(int status, String code, boolean refusal) {
        refuse(status, code); // not retried, because the store has never served a request

        assertThatThrownBy(() -> file.write(new byte[1]))
                .hasMessageContaining(code)
                .matches(failure -> StoreUnavailableException.isRefusal((IOException) failure) == refusal);
    }

    @ParameterizedTest
    @CsvSource({"IncompleteBody,2,*", "Unknown,1,*", "NotImplemented,2,"})
    void dropsTheConditionOnlyIfTheStoreKeepsRejectingIt(String code, int times, String condition) throws IOException {
        respond(200, "");
        createNew();
        for (int i = 0; i < times; i++) {
            refuse(400, code);
        }
        for (int i = 0; i < 2; i++) {
            respond(200, "");
            createNew();
            assertThat(headers.get(headers.size() - 1).getFirst("If-None-Match"))
                    .isEqualTo(condition);
        }
    }

    @Test
    void repeatsOnlyTheCompletionAfterErrorsWithStatus200() throws IOException {
        respond(200, CREATED);
        respond(200, "");
        respond(200, "");
        for (int i = 0; i < 3; i++) { // all attempts of the SDK
            refuse(200, "InternalError");
        }
        respond(200, "<CompleteMultipartUploadResult/>");
        file.write(new byte[PART_BYTES + 1]);

        assertThat(requests.subList(3, requests.size()))
                .hasSize(4)
                .allMatch(request -> request.startsWith("POST /bucket/p/f?uploadId=u "));
    }

    @Test
    void uploadsToADirectoryBucketWithCrc32() throws IOException {
        storage.close();
        open("b--use1-az4--x-s3", Duration.ZERO);
        respond(200, """
                <CreateSessionResult><Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
                <SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></CreateSessionResult>
                """);
        respond(200, "");
        file.write("123456789".getBytes(StandardCharsets.UTF_8));
        respond(200, CREATED);
        respond(200, "");
        respond(200, "");
        respond(200, "<CompleteMultipartUploadResult/>");
        file.write(new byte[PART_BYTES + 1]);

        assertThat(headers).noneMatch(each -> each.containsKey("Content-MD5"));
        assertThat(headers.get(1).getFirst("x-amz-checksum-crc32")).isEqualTo("y/Q5Jg=="); // CBF43926
        assertThat(headers.get(2).getFirst("x-amz-checksum-algorithm")).isEqualTo("CRC32");
        assertThat(headers.get(4).getFirst("x-amz-checksum-crc32")).isEqualTo("0gLvjQ=="); // D202EF8D
        assertThat(lastBody).asString(StandardCharsets.UTF_8).contains("<ChecksumCRC32>0gLvjQ==<");
    }

    private void createNew() throws IOException {
        try (Upload upload = file.create(1)) {
            upload.write(ByteBuffer.allocate(1));
            upload.commitNew();
        }
    }

    private void page(boolean truncated, String name) {
        respond(
                200,
                "<R><IsTruncated>%s</IsTruncated><Contents><Key>p/%s</Key><Size>7</Size></Contents></R>"
                        .formatted(truncated, name));
    }

    private void refuse(int status, String code) {
        respond(status, "<Error><Code>" + code + "</Code><Message>refused</Message></Error>");
    }

    private void respond(int status, String body) {
        script.add(exchange -> {
            send(exchange, status, body.isEmpty() ? -1 : body.length(), body);
            exchange.close();
        });
    }

    private static void send(HttpExchange exchange, int status, int length, String body) throws IOException {
        exchange.getResponseHeaders().add("ETag", "e");
        exchange.sendResponseHeaders(status, length);
        if (!body.isEmpty()) {
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            exchange.getResponseBody().flush();
        }
    }
}
