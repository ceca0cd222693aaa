package io.metastore.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Gets that are told together have the lines that each would have alone. */
@Timeout(60)
class AlikeGetsTest {
    private static final long END_NANOS = 9_000_000;
    private static final Origin ONE = Origin.ofConnection(new InetSocketAddress(1), null);
    private static final Origin OTHER = Origin.ofConnection(new InetSocketAddress(2), null);

    private final AuditLog log =
            new AuditLog(OutputStream::nullOutputStream, InstantSource.system(), Thread::new, () -> null);

    private AuditRecord get(ByteString key) {
        return new AuditRecord(log, "etcdserverpb.KV/Range", ONE, 0)
                .request(RangeRequest.newBuilder().setKey(key).build());
    }

    /** Most are plain gets; the others differ from those in one thing. */
    private AuditRecord call(Random random) {
        ByteString key = ByteString.copyFromUtf8("k".repeat(random.nextInt(20)) + random.nextInt(100));
        RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
        return switch (random.nextInt(200)) {
            case 0 -> new AuditRecord(log, "etcdserverpb.KV/RangeStream", ONE, 0).request(get);
            case 1 -> new AuditRecord(log, "etcdserverpb.KV/Range", OTHER, 0).request(get);
            case 2 -> new AuditRecord(log, "etcdserverpb.KV/Range", ONE, 1_000).request(get);
            case 3 ->
                new AuditRecord(log, "etcdserverpb.KV/Range", ONE, 0)
                        .request(get.toBuilder().setRangeEnd(key).build());
            case 4 -> new AuditRecord(log, "etcdserverpb.KV/Range", ONE, 0);
            case 5 ->
                new AuditRecord(log, "etcdserverpb.KV/Put", ONE, 0)
                        .request(PutRequest.newBuilder().setKey(key).build());
            case 6 -> get(key).user("alice");
            case 7 -> get(key).revision(7);
            case 8 -> get(key).event("open");
            case 9 -> refused(get(key));
            case 10 -> get(ByteString.EMPTY);
            case 11 -> get(key.concat(ByteString.copyFrom(new byte[] {(byte) random.nextInt()})));
            case 12 -> get(ByteString.copyFrom(new byte[RequestDetail.MAX_KEY_BYTES + random.nextInt(2)]));
            default -> get(key);
        };
    }

    private static AuditRecord refused(AuditRecord record) {
        record.code = 7;
        return record;
    }

    private List<AuditRecord> calls(long seed) {
        Random random = new Random(seed);
        return IntStream.range(0, 20_000).mapToObj(unused -> call(random)).toList();
    }

    private static List<AuditRecord> joined(List<AuditRecord> calls) {
        List<AuditRecord> records = new ArrayList<>();
        EndedCalls turn = new EndedCalls(endOfTurn -> {}, (ended, nanos) -> records.addAll(ended));
        calls.forEach(turn::add);
        turn.run();
        return records;
    }

    private static List<String> linesOf(AuditPages pages) throws IOException {
        List<AuditPage> all = new ArrayList<>();
        pages.collect(all);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        for (AuditPage page : all) {
            page.writeTo(file);
        }
        List<String> lines = file.toString(StandardCharsets.UTF_8).lines().toList();
        assertThat(lines).hasSize(all.stream().mapToInt(AuditPage::count).sum());
        return lines;
    }

    private static List<String> linesOf(List<AuditRecord> records) throws IOException {
        AuditPages pages = new AuditPages(Long.MAX_VALUE, () -> {});
        assertThat(pages.add(records, END_NANOS, 0)).isZero();
        return linesOf(pages);
    }

    @Test
    void linesAreThoseOfEachAlone() throws Exception {
        List<AuditRecord> alone = calls(1);
        List<AuditRecord> together = joined(calls(1));

        assertThat(together).hasSizeLessThan(alone.size() / 4);
        assertThat(linesOf(together)).hasSameSizeAs(alone).isEqualTo(linesOf(alone));
    }

    @Test
    void eachGetThatFindsNoRoomIsCounted() throws Exception {
        for (int room = 1; room < 20; room++) {
            List<AuditRecord> alone = calls(room);
            AuditPages few = new AuditPages((long) room * AuditPage.BYTES, () -> {});
            AuditPages asFew = new AuditPages((long) room * AuditPage.BYTES, () -> {});

            int missing = few.add(joined(calls(room)), END_NANOS, 0);

            assertThat(missing).isPositive().isEqualTo(asFew.add(alone, END_NANOS, 0));
            assertThat(linesOf(few)).hasSize(alone.size() - missing).isEqualTo(linesOf(asFew));
        }
    }
}
