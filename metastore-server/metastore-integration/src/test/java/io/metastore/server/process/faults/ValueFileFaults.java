package io.metastore.server.process.faults;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import io.metastore.server.process.history.Violation.Rule;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Corrupts the blob files or the cache spill file of a running member. These files need more data than a recorded history can
 * hold, so each fault fills a member of its own and compares every value that it reads back.
 */
final class ValueFileFaults {

    private static final int PAGE_BYTES = 4096;

    /** Values from 128 KiB on are stored in blob files. */
    private static final DataSet BLOBS = new DataSet(40, 130 << 10, 10);
    /** Larger than the record cache, which gets an eighth of the heap. */
    private static final DataSet BEYOND_CACHE = new DataSet(36_000, 800, 100);

    private final FaultContext context;

    private record DataSet(int keys, int valueBytes, int keysPerTxn) {
        ByteString key(int number) {
            return ByteString.copyFromUtf8("key/" + number);
        }

        ByteString value(int number) {
            byte[] value = new byte[valueBytes];
            new Random(number).nextBytes(value);
            return ByteString.copyFrom(value);
        }
    }

    ValueFileFaults(FaultContext context) {
        this.context = context;
    }

    /** The member must exit when it reads a corrupt blob. */
    String corruptBlobs(FaultStep step, ProcessMember member) throws IOException {
        write(member, BLOBS);
        member.stop(); // flushes the values and empties the caches
        member.start();
        List<BitFlips.Range> blobs = FileTrees.files(member.dataDir().resolve("member/state")).stream()
                .filter(file -> file.toString().endsWith(".blob"))
                .map(BitFlips.Range::of)
                .toList();
        FaultContext.require(!blobs.isEmpty(), step, "no blob file");
        BitFlips flips = BitFlips.among(blobs, 5, step.random());
        flips.apply();

        int correct = readBack(step, member, BLOBS);
        if (!member.exitsWithin(FaultContext.EFFECT_TIMEOUT)
                || !member.logOfThisStart().contains("the state is damaged")) {
            context.violated(Rule.CORRUPTION_IS_REPORTED, "%s: %s:%n%s".formatted(step, flips, member.logTail()));
        }
        return "%s, %d correct values before the first error".formatted(flips, correct);
    }

    /** The spill file is only a cache, so the member must log the corruption and return every value. */
    String corruptSpillFile(FaultStep step, ProcessMember member) throws IOException {
        write(member, BEYOND_CACHE);
        readBack(step, member, BEYOND_CACHE);
        List<BitFlips.Range> pages = writtenPages(spillFile(member));
        FaultContext.require(!pages.isEmpty(), step, "the spill file is empty");
        BitFlips.among(pages, pages.size(), step.random()).apply();

        int correct = readBack(step, member, BEYOND_CACHE);
        if (correct < BEYOND_CACHE.keys()) {
            context.violated(Rule.MAJORITY_SERVES, "%s: only %d values were read".formatted(step, correct));
        }
        if (!member.logOfThisStart().contains("corrupt record in the cache spill file")) {
            context.violated(Rule.CORRUPTION_IS_REPORTED, "%s:%n%s".formatted(step, member.logTail()));
        }
        return "%d bits flipped, %d correct values".formatted(pages.size(), correct);
    }

    /** The member unlinks the file after opening it. */
    private static Path spillFile(ProcessMember member) throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc", Long.toString(member.pid()), "fd"))) {
            return descriptors
                    .filter(ValueFileFaults::isSpillFile)
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("the member has no spill file"));
        }
    }

    private static boolean isSpillFile(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).endsWith("SPILL (deleted)");
        } catch (IOException closed) {
            return false;
        }
    }

    /** Samples the sparse file for pages that hold data. */
    private static List<BitFlips.Range> writtenPages(Path path) throws IOException {
        List<BitFlips.Range> pages = new ArrayList<>();
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            byte[] page = new byte[PAGE_BYTES];
            byte[] hole = new byte[PAGE_BYTES];
            for (long offset = 0; offset + PAGE_BYTES <= file.length(); offset += 32 * PAGE_BYTES) {
                file.seek(offset);
                file.readFully(page);
                if (!Arrays.equals(page, hole)) {
                    pages.add(new BitFlips.Range(path, offset, PAGE_BYTES));
                }
            }
        }
        return pages;
    }

    private static void write(ProcessMember member, DataSet data) {
        ManagedChannel channel = member.channel();
        try {
            for (int first = 0; first < data.keys(); first += data.keysPerTxn()) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = first; i < first + data.keysPerTxn(); i++) {
                    txn.addSuccess(Requests.op(Requests.put(data.key(i), data.value(i))));
                }
                kv(channel).txn(txn.build());
            }
        } finally {
            channel.shutdownNow();
        }
    }

    /** Returns the number of correct values before the first error. A wrong value is a violation. */
    private int readBack(FaultStep step, ProcessMember member, DataSet data) {
        ManagedChannel channel = member.channel();
        int correct = 0;
        try {
            for (; correct < data.keys(); correct++) {
                List<KeyValue> found = kv(channel)
                        .range(RangeRequest.newBuilder()
                                .setKey(data.key(correct))
                                .build())
                        .getKvsList();
                if (found.size() != 1 || !found.get(0).getValue().equals(data.value(correct))) {
                    context.violated(Rule.ANSWER_IS_TRUE, "%s: wrong value for key %d".formatted(step, correct));
                    break;
                }
            }
            return correct;
        } catch (StatusRuntimeException failed) {
            return correct;
        } finally {
            channel.shutdownNow();
        }
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel).withDeadlineAfter(FaultContext.WORK_TIMEOUT);
    }
}
