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
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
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
    private HttpServer server;
    private BackupStorage storage;
    private Location file;

    @BeforeEach
    void start() throws IOException {
        PROPERTIES.forEach(System::setProperty);
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " "
                    + exchange.getRequestBody().readAllBytes().length);
            headers.add(exchange.getRequestHeaders());
            script.remove().handle(exchange);
        });
        server.start();
        String endpoint = "http://127.0.0.1:" + server.getAddress().getPort();
        storage = new S3Storage(
                new S3Config("bucket", "p", endpoint, "us-east-1", "auto", "", "aws:kms", "k"),
                Duration.ofSeconds(30),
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
