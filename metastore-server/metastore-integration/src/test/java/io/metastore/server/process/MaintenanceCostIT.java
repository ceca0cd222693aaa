package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.TxnRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Counts the bytes that maintenance reads and writes, and the disk that it leaves in use, as multiples of a store that does not
 * compress.
 */
@Timeout(value = 6, unit = TimeUnit.MINUTES)
class MaintenanceCostIT {
    private static final Duration BOUND = Duration.ofSeconds(120);
    private static final int VALUE_BYTES = 20_000;
    private static final int KEYS = 5000;
    private static final int KEYS_PER_TXN = 25;
    private static final double STORE_BYTES = (double) KEYS * VALUE_BYTES;

    @Test
    void eachStepCostsNoMoreThanItsShareOfTheStore(@TempDir Path directory) throws IOException {
        assumeTrue(Files.isReadable(Path.of("/proc/self/io")), "needs the I/O counters of Linux");
        Program server = Binaries.metastore().withFlags("--memory-budget=256MiB");
        try (ProcessCluster cluster = new ProcessCluster(server, directory, 3).start()) {
            ProcessMember member = cluster.member(0);
            ProcessMember absent = cluster.member(2);
            absent.stop();
            fill(member);

            measure("defrag", member, 1.2, 1.4, 1.1, () -> defragment(member));
            measure(
                    "hash",
                    member,
                    1.2,
                    0.02,
                    1.1,
                    () -> maintain(member, calls -> calls.hashKV(HashKVRequest.getDefaultInstance())));
            measure(
                    "backup",
                    member,
                    1.2,
                    1.2,
                    1.1,
                    () -> maintain(member, calls -> {
                        calls.snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(chunk -> {});
                        return true;
                    }));
            measure("compaction that erases nothing", member, 1.2, 0.02, 1.1, () -> compact(member));

            // Whichever leads then has no log to send. A replayed compaction would read the store once more.
            defragment(member);
            defragment(cluster.member(1));
            absent.start();
            check("transfer", absent, new Cost(0, 0), 1.6, 1.6, 1.1);
            assertThat(absent.logOfThisStart()).contains("snapshot received");

            measure(
                    "delete",
                    absent,
                    0.1,
                    0.2,
                    1.1,
                    () -> call(absent, kv -> kv.deleteRange(Requests.delete("/", "0"))));
            measure("compaction and defrag of an empty store", absent, 2.4, 0.8, 0.05, () -> {
                compact(absent);
                defragment(absent);
            });
        }
    }

    private record Cost(long read, long written) {
        static Cost of(ProcessMember member) {
            try {
                List<String> lines = Files.readAllLines(Path.of("/proc/" + member.pid() + "/io"));
                return new Cost(valueOf(lines.get(0)), valueOf(lines.get(1)));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }

        private static long valueOf(String line) {
            return Long.parseLong(line.substring(line.indexOf(' ') + 1));
        }

        /** Waits until the member has read and written next to nothing for a while, so that background work counts. */
        static Cost onceIdle(ProcessMember member) {
            Cost[] last = {of(member)};
            long[] since = {System.nanoTime()};
            Eventually.await(BOUND, () -> "the member is idle", () -> {
                Cost now = of(member);
                if (now.read + now.written - last[0].read - last[0].written > 1 << 20) {
                    last[0] = now;
                    since[0] = System.nanoTime();
                }
                return System.nanoTime() - since[0] > TimeUnit.SECONDS.toNanos(1);
            });
            return of(member);
        }
    }

    private static void measure(
            String step, ProcessMember member, double read, double written, double disk, Runnable action)
            throws IOException {
        Cost before = Cost.onceIdle(member);
        action.run();
        check(step, member, before, read, written, disk);
    }

    private static void check(String step, ProcessMember member, Cost before, double read, double written, double disk)
            throws IOException {
        Cost after = Cost.onceIdle(member);
        double[] found = {
            (after.read - before.read) / STORE_BYTES,
            (after.written - before.written) / STORE_BYTES,
            diskBytes(member) / STORE_BYTES
        };
        System.out.printf(Locale.ROOT, "%s: read %.2f, wrote %.2f, disk %.2f%n", step, found[0], found[1], found[2]);
        assertThat(found[0]).as("read by %s", step).isLessThan(read);
        assertThat(found[1]).as("written by %s", step).isLessThan(written);
        assertThat(found[2]).as("disk after %s", step).isLessThan(disk);
    }

    /** Counts hard links once, and omits the Raft log, whose size does not follow the store's. */
    private static long diskBytes(ProcessMember member) throws IOException {
        Map<Object, Long> sizes = new HashMap<>();
        for (Path file : FileTrees.files(member.dataDir())) {
            try {
                BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                if (!file.startsWith(member.dataDir().resolve("member/raft/log"))) {
                    sizes.put(attributes.fileKey(), attributes.size());
                }
            } catch (NoSuchFileException deleted) {
                // It takes no space.
            }
        }
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    private static void fill(ProcessMember member) {
        SplittableRandom random = new SplittableRandom(1);
        byte[] value = new byte[VALUE_BYTES];
        call(member, kv -> {
            for (int first = 0; first < KEYS; first += KEYS_PER_TXN) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int key = first; key < first + KEYS_PER_TXN; key++) {
                    random.nextBytes(value);
                    txn.addSuccess(Requests.op(Requests.put("/" + key, value)));
                }
                var unused = kv.txn(txn.build());
            }
            return true;
        });
    }

    private static void compact(ProcessMember member) {
        call(
                member,
                kv -> kv.compact(
                        Requests.compact(kv.range(Requests.get("k")).getHeader().getRevision(), true)));
    }

    private static void defragment(ProcessMember member) {
        maintain(member, calls -> calls.defragment(DefragmentRequest.getDefaultInstance()));
    }

    private static void call(ProcessMember member, Function<KVGrpc.KVBlockingStub, ?> request) {
        var unused = request.apply(TestClient.of(member).kv().withDeadlineAfter(BOUND));
    }

    private static void maintain(ProcessMember member, Function<MaintenanceGrpc.MaintenanceBlockingStub, ?> request) {
        var unused = request.apply(TestClient.of(member).maintenance().withDeadlineAfter(BOUND));
    }
}
