package io.metastore.server.compat.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.compat.gateway.JsonRequests.Request;
import io.metastore.server.http.RawHttp;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** Sends the same requests to two servers' gateways. Each server has its own tokens for the same users. */
final class GatewayPair implements AutoCloseable {
    private final String etcd;
    private final RawHttp ours;
    private final Map<String, Both> logins = new HashMap<>();

    private record Both(RawHttp.Answer etcds, RawHttp.Answer ours) {}

    /** Creates a pair from the two client endpoints. */
    GatewayPair(String etcd, String ours) throws IOException {
        this.etcd = etcd;
        this.ours = new RawHttp(ours);
    }

    /** Fails unless the responses match, and returns etcd's. In a header, {@code <u>} stands for user u's token. */
    RawHttp.Answer compare(Request request) throws IOException {
        return sendToBoth(request).etcds();
    }

    void logIn(String user, String password) throws IOException {
        Both answers = sendToBoth(Request.post(
                "/v3/auth/authenticate", "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(user, password)));
        if (answers.etcds().status() == 200) {
            logins.put(user, answers);
        }
    }

    private Both sendToBoth(Request request) throws IOException {
        Both answers;
        // Use a new connection: etcd silently closes some connections and terminates some bodies twice.
        try (RawHttp http = new RawHttp(etcd)) {
            answers = new Both(exchange(http, request, Both::etcds), exchange(ours, request, Both::ours));
        } catch (IOException failure) {
            throw new IOException(request.toString(), failure);
        }
        assertThat(JsonAnswers.comparable(answers.ours()))
                .as("%s", request)
                .isEqualTo(JsonAnswers.comparable(answers.etcds()));
        return answers;
    }

    private RawHttp.Answer exchange(RawHttp http, Request request, Function<Both, RawHttp.Answer> side)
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
