package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.testing.TestMember;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Assertions shared by the tests. JUnit's default timeout bounds every wait. */
public final class Checks {
    private Checks() {}

    public static void assertRejected(Reason reason, ThrowingCallable call) {
        assertThatThrownBy(() -> {
                    try {
                        call.call();
                    } catch (ExecutionException failed) {
                        throw failed.getCause();
                    }
                })
                .isInstanceOfSatisfying(
                        RejectedException.class,
                        rejected -> assertThat(rejected.reason()).isEqualTo(reason));
    }

    /** Writes beside a transaction's function, whose own thread may not. */
    public static void elsewhere(Runnable write) {
        CompletableFuture.runAsync(write, task -> new Thread(task).start()).join();
    }

    /** Puts a key of any bytes, given as ISO 8859-1. */
    public static void putBytes(URI endpoint, String key) throws Exception {
        post(endpoint, "kv/put", "{'key':'" + base64(key) + "'}");
    }

    public static String base64(String latin1) {
        return Base64.getEncoder().encodeToString(latin1.getBytes(StandardCharsets.ISO_8859_1));
    }

    public static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(5);
        }
    }

    /** Posts JSON, written with single quotes, to the gateway and returns the response body. */
    public static String post(URI endpoint, String route, String json) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(endpoint.resolve("/v3/" + route))
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                .build();
        HttpResponse<String> response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    /** Returns the number of watches that are open on a member. */
    public static int watchers(TestMember member) {
        return metric(member.clientEndpoint(), "etcd_debugging_mvcc_watcher_total", "");
    }

    /** Sums the series of a metric that contain a label value. */
    public static int metric(URI endpoint, String metric, String label) {
        try (InputStream body = endpoint.resolve("/metrics").toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(metric))
                    .mapToInt(line -> line.contains(label)
                            ? (int) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1))
                            : 0)
                    .reduce(Integer::sum)
                    .orElseThrow();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
