package io.metastore.server.compat.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.compat.gateway.JsonRequests.Request;
import io.metastore.server.internal.services.http.RawHttp;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Sends the same requests to two servers' gateways. Each server has its own tokens for the same users. */
final class GatewayPair implements AutoCloseable {
    private static final Pattern KEYS_ONLY = Pattern.compile("keys_only|keysOnly");

    private final String etcd;
    private final RawHttp ours;
    private final Map<String, ResponsePair> logins = new HashMap<>();

    private record ResponsePair(RawHttp.Response etcds, RawHttp.Response ours) {}

    /** Creates a pair from the two client endpoints. */
    GatewayPair(String etcd, String ours) throws IOException {
        this.etcd = etcd;
        this.ours = new RawHttp(ours);
    }

    /** Fails unless the responses match, and returns etcd's. In a header, {@code <u>} stands for user u's token. */
    RawHttp.Response compare(Request request) throws IOException {
        return sendToBoth(request).etcds();
    }

    void logIn(String user, String password) throws IOException {
        ResponsePair responses = sendToBoth(Request.post(
                "/v3/auth/authenticate", "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(user, password)));
        if (responses.etcds().status() == 200) {
            logins.put(user, responses);
        }
    }

    private ResponsePair sendToBoth(Request request) throws IOException {
        ResponsePair responses;
        // Use a new connection: etcd silently closes some connections and terminates some bodies twice.
        try (RawHttp http = new RawHttp(etcd)) {
            responses = new ResponsePair(
                    exchange(http, request, ResponsePair::etcds), exchange(ours, request, ResponsePair::ours));
        } catch (IOException failure) {
            throw new IOException(request.toString(), failure);
        }
        String actual = JsonAnswers.comparable(responses.ours());
        String expected = JsonAnswers.comparable(responses.etcds());
        // If the field is false, etcd too reports the lease of a key with an empty value.
        if (!actual.equals(expected)
                && KEYS_ONLY.matcher(new String(request.body(), ISO_8859_1)).find()) {
            actual = JsonAnswers.withoutKeysOnlyLeases(actual);
        }
        assertThat(actual).as("%s", request).isEqualTo(expected);
        return responses;
    }

    private RawHttp.Response exchange(RawHttp http, Request request, Function<ResponsePair, RawHttp.Response> side)
            throws IOException {
        Map<String, String> headers = new HashMap<>(request.headers());
        logins.forEach((user, login) -> headers.replaceAll(
                (name, value) -> value.replace("<" + user + ">", JsonAnswers.token(side.apply(login)))));
        return http.exchange(request.method(), request.path(), headers, request.body());
    }

    @Override
    public void close() throws IOException {
        ours.close();
    }
}
