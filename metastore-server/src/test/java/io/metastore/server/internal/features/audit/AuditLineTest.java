package io.metastore.server.internal.features.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.metastore.server.internal.services.grpc.interceptor.CallRecord;
import io.metastore.server.process.Requests;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AuditLineTest {
    private static final String LONGEST_KEY = "k".repeat(RequestDetail.MAX_KEY_BYTES);
    private static final ByteString K = ByteString.copyFromUtf8("k");

    private final CallRecord call = newCall();

    private static CallRecord newCall() {
        return new CallRecord(
                (record, result) -> {},
                "m",
                CallOrigin.ofConnection(InetSocketAddress.createUnresolved("host", 1), "cn"));
    }

    private static String lineOf(CallRecord record) {
        return new String(AuditLine.of(record, Status.Code.CANCELLED), UTF_8);
    }

    @Test
    void lineHasItsFieldsInOrder() {
        String line = lineOf(call.user("\u00e4\"\n")
                .event("cancel")
                .watch(3, "compacted")
                .request(Requests.get("k"))
                .revision(7));

        JsonObject json = JsonParser.parseString(line).getAsJsonObject();
        assertThat(Instant.parse(json.get("time").getAsString()))
                .isEqualTo(call.start().truncatedTo(ChronoUnit.MICROS));
        assertThat(json.get("micros").getAsLong()).isBetween(0L, call.elapsedNanos() / 1_000);
        assertThat(line)
                .isEqualTo("{\"time\":" + json.get("time")
                        + ",\"user\":\"\u00e4\\\"\\n\",\"certificate\":\"cn\",\"remote\":\"host:1\""
                        + ",\"method\":\"m\",\"event\":\"cancel\",\"watch\":3,\"keys\":[{\"key\":\"k\"}]"
                        + ",\"reason\":\"compacted\",\"revision\":7,\"micros\":" + json.get("micros")
                        + ",\"code\":\"Canceled\"}\n");
    }

    @Test
    void timeHasSixDecimalsAndMayGoBack() {
        for (String time :
                List.of("2026-01-31T23:59:59.000042Z", "2026-02-01T00:00:00.000000Z", "2026-01-31T23:59:59.123456Z")) {
            assertThat(AuditLine.ofLost(2, Instant.parse(time)))
                    .asString(UTF_8)
                    .isEqualTo("{\"time\":\"" + time + "\",\"lost\":2}\n");
        }
    }

    @Test
    void getsAndPutsRecordKeyRangeEndAndLease() {
        Map<MessageLite, String> details = Map.of(
                Requests.get(""), "\"\"}]",
                Requests.get("a\"\\\n\u00e4"), "\"a\\\"\\\\\\\\\\\\x0a\\\\xc3\\\\xa4\"}]",
                Requests.get("k".repeat(200)), '"' + "k".repeat(200) + "\"}]",
                Requests.get(LONGEST_KEY), '"' + LONGEST_KEY + "\"}]",
                Requests.get(LONGEST_KEY + "k"), '"' + LONGEST_KEY + "\",\"cut\":true}]",
                Requests.get("a").toBuilder().setRangeEnd(K).build(), "\"a\",\"end\":\"k\"}]",
                Requests.put(K, K), "\"k\"}]",
                PutRequest.newBuilder().setKey(K).setLease(255).build(), "\"k\"}],\"lease\":\"ff\"");
        for (Map.Entry<MessageLite, String> each : details.entrySet()) {
            assertThat(lineOf(newCall().request(each.getKey())))
                    .contains("\"method\":\"m\",\"keys\":[{\"key\":" + each.getValue() + ",\"revision\":0,");
        }
    }
}
