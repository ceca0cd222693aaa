package io.metastore.server.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Buffered audit records omit fields that equal the previous record's. Checks that each log line still has them. */
class AuditNotesTest {
    private static final String LONGEST_KEY = "k".repeat(RequestDetail.MAX_KEY_BYTES);
    private static final ByteString K = ByteString.copyFromUtf8("k");
    private static final List<Origin> ORIGINS = List.of(origin(0), origin(1));
    /** Each bit of a call's number selects one of two values for a field. */
    private static final int CALLS = 1 << 7;

    private final AuditLog log =
            new AuditLog(OutputStream::nullOutputStream, InstantSource.system(), Thread::new, () -> null, 32 << 20);
    private final AuditNotes notes = new AuditNotes(1);

    private static Origin origin(int port) {
        return Origin.ofConnection(InetSocketAddress.createUnresolved("host", port), null);
    }

    private static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    }

    private static int bit(int call, int field) {
        return (call >> field) & 1;
    }

    /** Records a call and returns its expected audit line. */
    private String add(int call) {
        AuditRecord record = new AuditRecord(log, "m" + bit(call, 3), ORIGINS.get(bit(call, 2)), bit(call, 0) * 1_000L)
                .user("u" + bit(call, 1))
                .revision(bit(call, 4))
                .request(
                        bit(call, 5) == 0
                                ? get("k")
                                : DeleteRangeRequest.newBuilder().setKey(K).build());
        record.code = bit(call, 6);
        notes.add(record);
        return "{\"time\":\"1970-01-01T00:00:01.00000" + bit(call, 0) + "Z\",\"user\":\"u" + bit(call, 1)
                + "\",\"remote\":\"host:" + bit(call, 2) + "\",\"method\":\"m" + bit(call, 3)
                + "\",\"keys\":[{\"key\":\"k\"}],\"revision\":" + bit(call, 4) + ",\"micros\":" + (5 - bit(call, 0))
                + ",\"code\":\"" + (bit(call, 6) == 0 ? "OK" : "Canceled") + "\"}";
    }

    /** Formats the calls as completed at 5 µs, on a clock that started one second after the Unix epoch. */
    private List<String> lines() throws IOException {
        AuditPage page = new AuditPage(AuditPage.capacityFor(notes));
        page.add(notes, 5_000, 1_000_000_000);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (AuditLines lines = new AuditLines(file)) {
            page.writeTo(lines);
            lines.flush();
        }
        return file.toString(UTF_8).lines().toList();
    }

    @Test
    void aCallThatDiffersFromTheOneBeforeInOneFieldHasItsOwnLine() throws IOException {
        List<String> expected = new ArrayList<>();
        for (int call = 0; call < CALLS; call++) {
            for (int field = 1; field < CALLS; field *= 2) {
                expected.addAll(List.of(add(call), add(call), add(call ^ field)));
            }
        }
        assertThat(lines()).isEqualTo(expected).hasSize(notes.count());
    }

    @Test
    @SuppressWarnings("NullAway") // the null user makes the record invalid
    void failedAddDoesNotAffectOtherRecords() throws IOException {
        String first = add(0);
        AuditRecord broken = new AuditRecord(log, "m0", ORIGINS.get(0), 1_000).user(null);
        assertThatNullPointerException().isThrownBy(() -> notes.add(broken));
        String second = add(1);
        assertThat(lines()).containsExactly(first, second).hasSize(notes.count());
    }

    @Test
    void clearDiscardsEarlierRecords() throws IOException {
        add(0);
        notes.clear();
        String only = add(0);
        assertThat(lines()).containsExactly(only);
    }

    @Test
    void similarGetsUseLittleMoreSpaceThanTheirKeys() {
        add(0);
        int first = notes.bytes().size();
        add(0);
        assertThat(notes.bytes().size() - first).isEqualTo(K.size() + 5);
    }

    @Test
    void getsAndPutsRecordKeyRangeEndAndLease() throws IOException {
        Map<MessageLite, String> details = Map.of(
                get(""), "\"\"}]",
                get("a\"\\\n\u00e4"), "\"a\\\"\\\\\\\\\\\\x0a\\\\xc3\\\\xa4\"}]",
                get("k".repeat(200)), '"' + "k".repeat(200) + "\"}]",
                get(LONGEST_KEY), '"' + LONGEST_KEY + "\"}]",
                get(LONGEST_KEY + "k"), '"' + LONGEST_KEY + "\",\"cut\":true}]",
                get("a").toBuilder().setRangeEnd(K).build(), "\"a\",\"end\":\"k\"}]",
                PutRequest.newBuilder().setKey(K).setValue(K).build(), "\"k\"}]",
                PutRequest.newBuilder().setKey(K).setLease(255).build(), "\"k\"}],\"lease\":\"ff\"");
        for (Map.Entry<MessageLite, String> each : details.entrySet()) {
            notes.clear();
            notes.add(log.begin("m", ORIGINS.get(0)).request(each.getKey()));
            assertThat(lines())
                    .singleElement()
                    .asString()
                    .contains("\"method\":\"m\",\"keys\":[{\"key\":" + each.getValue() + ",\"revision\":0,");
        }
    }
}
