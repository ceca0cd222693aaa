package io.metastore.server.internal.features.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.config.AuditConfig;
import io.metastore.server.config.value.LogRotation;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.metastore.server.internal.services.grpc.interceptor.CallRecord;
import io.metastore.server.process.Eventually;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the audit log when its disk blocks or fails. */
@Timeout(60)
@Tag("long")
class AuditLogTest {
    /** The queue holds at least this many typical lines. */
    private static final int QUEUED_LINES = 120_000;

    private static final int OVERFLOWING_LINES = 2 * QUEUED_LINES;
    /** Makes a record as large as one with a client address and a typical key. */
    private static final String LONG_KEY = "k".repeat(30);

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir
    Path directory;

    private final List<Thread> threads = new CopyOnWriteArrayList<>();

    private Thread thread(Runnable task) {
        Thread thread = new Thread(task, "audit");
        thread.setDaemon(true);
        threads.add(thread);
        return thread;
    }

    private AuditLog log(AuditLog.Target target) {
        return new AuditLog(target, this::thread, 32 << 20).start();
    }

    private AuditLog log(Path file, long maxBytes, int maxFiles) throws IOException {
        LogRotation rotation = new LogRotation(maxBytes, 0, maxFiles, false, false);
        return AuditLog.start(new AuditConfig(file, rotation), this::thread, 32 << 20);
    }

    private static void put(AuditLog log, String key) {
        put(log, PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    }

    private static void put(AuditLog log, PutRequest request) {
        new CallRecord(log, "etcdserverpb.KV/Put", CallOrigin.ofConnection(null, null))
                .request(request)
                .end(Status.Code.OK);
    }

    /** Blocks writes until the test releases it. */
    private static final class BlockedDisk extends OutputStream {
        private final CountDownLatch reached = new CountDownLatch(1);
        private final CountDownLatch free = new CountDownLatch(1);
        private final ByteArrayOutputStream taken = new ByteArrayOutputStream();

        @Override
        public void write(int octet) throws IOException {
            write(new byte[] {(byte) octet}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
            reached.countDown();
            try {
                free.await();
            } catch (InterruptedException interrupted) {
                throw new IOException(interrupted);
            }
            synchronized (taken) {
                taken.write(bytes, from, length);
            }
        }

        private String taken() {
            synchronized (taken) {
                return taken.toString(StandardCharsets.UTF_8);
            }
        }
    }

    @Test
    void blockedDiskDropsLinesWithoutBlockingCallers() throws Exception {
        BlockedDisk disk = new BlockedDisk();
        try (AuditLog log = log(() -> disk)) {
            put(log, "first");
            disk.reached.await();
            for (int i = 0; i < OVERFLOWING_LINES; i++) {
                put(log, LONG_KEY + i); // returns although the disk is blocked
            }
            long lost = log.lostLines();
            assertThat(lost).isPositive().isLessThan(OVERFLOWING_LINES - QUEUED_LINES);

            disk.free.countDown();
            Eventually.await(
                    TIMEOUT, () -> "the rest is written", () -> log.writtenLines() + lost == OVERFLOWING_LINES + 1);
            assertThat(disk.taken()).contains("\"lost\":" + lost + "}");
            assertThat(log.lostLines()).isEqualTo(lost);
        }
    }

    @Test
    void closeFlushesDespiteAnInterruptAndARecentFailure() {
        ByteArrayOutputStream disk = new ByteArrayOutputStream();
        AtomicBoolean failed = new AtomicBoolean();
        try (AuditLog log = log(() -> {
            if (!failed.getAndSet(true)) {
                throw new IOException("disk full");
            }
            return disk;
        })) {
            put(log, "first");
            Eventually.await(TIMEOUT, () -> "a failed write", () -> log.lostLines() == 1);
            put(log, "last");
            Thread.currentThread().interrupt();
        }
        assertThat(Thread.interrupted()).isTrue();
        assertThat(disk.toString(StandardCharsets.UTF_8)).contains("\"lost\":1}", "last");
    }

    @Test
    void pendingLineDoesNotRetainItsRequest() throws Exception {
        BlockedDisk disk = new BlockedDisk();
        try (AuditLog log = log(() -> disk)) {
            put(log, "first");
            disk.reached.await();
            WeakReference<PutRequest> large = putLarge(log);
            Eventually.await(TIMEOUT, () -> "the request is released", () -> {
                System.gc();
                return large.get() == null;
            });
            disk.free.countDown();
            Eventually.await(TIMEOUT, () -> "its line is written", () -> log.writtenLines() == 2);
        }
    }

    private static WeakReference<PutRequest> putLarge(AuditLog log) {
        PutRequest large = PutRequest.newBuilder()
                .setValue(ByteString.copyFrom(new byte[1 << 20]))
                .build();
        put(log, large);
        return new WeakReference<>(large);
    }

    @Test
    void memoryForLongLinesIsBounded() throws Exception {
        ByteString key = ByteString.copyFrom(new byte[RequestDetail.MAX_KEY_BYTES]);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < RequestDetail.MAX_RANGES; i++) {
            txn.addCompare(Compare.newBuilder().setKey(key));
        }
        TxnRequest large = txn.build();
        BlockedDisk disk = new BlockedDisk();
        int count = 100;
        try (AuditLog log = log(() -> disk)) {
            put(log, "first");
            disk.reached.await();
            for (int i = 0; i < count; i++) {
                new CallRecord(log, "etcdserverpb.KV/Txn", CallOrigin.ofConnection(null, null))
                        .request(large)
                        .end(Status.Code.OK);
            }
            long lost = log.lostLines();
            assertThat(lost).isGreaterThan(60).isLessThan(count);
            put(log, "short");
            assertThat(log.lostLines()).as("a short line still fits").isEqualTo(lost);

            disk.free.countDown();
            Eventually.await(TIMEOUT, () -> "the rest is written", () -> log.writtenLines() == count + 2 - lost);
            put(log, "last");
            Eventually.await(TIMEOUT, () -> "logging resumes", () -> log.writtenLines() == count + 3 - lost);
        }
        assertThat(disk.taken().lines()).allMatch(line -> line.startsWith("{\"time\":\"") && line.endsWith("}"));
    }

    /** Escaping can make a name six times as long. The log reserves that much but rarely needs it. */
    @Test
    void memoryReservedForLongNamesIsReleased() throws Exception {
        AuthenticateRequest longName = AuthenticateRequest.newBuilder()
                .setName("\u540d".repeat(RequestDetail.MAX_KEY_BYTES))
                .build();
        try (AuditLog log = log(directory.resolve("audit.log"), 1 << 30, 0)) {
            for (int i = 0; i < 300; i++) {
                new CallRecord(log, "etcdserverpb.Auth/Authenticate", CallOrigin.ofConnection(null, null))
                        .request(longName)
                        .end(Status.Code.INVALID_ARGUMENT);
                for (int j = 0; j < 20; j++) {
                    put(log, "k" + j);
                }
            }
            assertThat(log.lostLines()).as("all fit, even if none is written").isZero();
        }
    }

    @Test
    void concurrentLinesAreAllWrittenIntact() throws Exception {
        Path file = directory.resolve("audit.log");
        int writers = 24;
        int each = 1_000; // all lines fit in the buffer even if the writer thread never runs
        try (AuditLog log = log(file, 1 << 30, 0)) {
            List<Thread> all = new ArrayList<>();
            for (int writer = 0; writer < writers; writer++) {
                int number = writer;
                all.add(new Thread(() -> {
                    for (int i = 0; i < each; i++) {
                        put(log, number + "-" + i);
                    }
                }));
            }
            all.forEach(Thread::start);
            for (Thread thread : all) {
                thread.join();
            }
            assertThat(log.lostLines()).isZero();
        }
        Pattern line = Pattern.compile("\\{\"time\":\"[^\"]+\",\"user\":\"\",\"remote\":\"\","
                + "\"method\":\"etcdserverpb.KV/Put\",\"keys\":\\[\\{\"key\":\"(\\d+-\\d+)\"}],"
                + "\"revision\":0,\"micros\":\\d+,\"code\":\"OK\"}");
        Set<String> keys = new HashSet<>();
        for (String written : Files.readAllLines(file)) {
            Matcher matcher = line.matcher(written);
            assertThat(matcher.matches()).as(written).isTrue();
            assertThat(keys.add(matcher.group(1))).as(written).isTrue();
        }
        assertThat(keys).hasSize(writers * each);
    }

    @Test
    void linesOfAThreadAreInOrder() throws Exception {
        Path file = directory.resolve("audit.log");
        int lines = 100_000;
        try (AuditLog log = log(file, 1 << 30, 0)) {
            for (int i = 0; i < lines; i++) {
                put(log, "k" + i);
            }
            assertThat(log.lostLines()).isZero();
        }
        assertKeysInOrder(Files.readAllLines(file), lines);
    }

    @Test
    void lineAfterAPartialWriteIsIntact() throws Exception {
        Path file = directory.resolve("audit.log");
        Files.writeString(file, "{\"time\":\"2026-01-31T23:5");
        for (int i = 0; i < 2; i++) {
            try (AuditLog log = log(file, 1 << 30, 0)) {
                put(log, "k" + i);
            }
        }
        List<String> written = Files.readAllLines(file);
        assertThat(written.get(0)).isEqualTo("{\"time\":\"2026-01-31T23:5");
        assertKeysInOrder(written.subList(1, written.size()), 2);
    }

    private static void assertKeysInOrder(List<String> written, int count) {
        assertThat(written).hasSize(count);
        for (int i = 0; i < count; i++) {
            assertThat(written.get(i)).contains("\"key\":\"k" + i + "\"");
        }
    }

    @Test
    @SuppressWarnings("NullAway") // the null origin makes the record invalid
    void recordThatCannotBeFormattedIsCountedAndSparesTheOthers() throws Exception {
        Path file = directory.resolve("audit.log");
        try (AuditLog log = log(file, 1 << 30, 0)) {
            put(log, "k0");
            new CallRecord(log, "m", null).end(Status.Code.OK);
            put(log, "k1");
        }
        List<String> lines = new ArrayList<>(Files.readAllLines(file));
        assertThat(lines.removeIf(line -> line.endsWith(",\"lost\":1}"))).isTrue();
        assertKeysInOrder(lines, 2);
    }

    @Test
    void eachLineHasItsOwnRevision() throws Exception {
        Path file = directory.resolve("audit.log");
        int lines = 100;
        try (AuditLog log = log(file, 1 << 30, 0)) {
            for (int i = 0; i < lines; i++) {
                new CallRecord(log, "etcdserverpb.KV/Range", CallOrigin.ofConnection(null, null))
                        .revision(i / 3)
                        .end(Status.Code.OK);
            }
        }
        List<String> written = Files.readAllLines(file);
        assertThat(written).hasSize(lines);
        for (int i = 0; i < lines; i++) {
            assertThat(written.get(i)).contains(",\"revision\":" + i / 3 + ",\"micros\":");
        }
    }

    @Test
    void eachLineHasItsOwnResult() throws Exception {
        Path file = directory.resolve("audit.log");
        List<Status.Code> results = List.of(Status.Code.OK, Status.Code.OK, Status.Code.NOT_FOUND, Status.Code.OK);
        try (AuditLog log = log(file, 1 << 30, 0)) {
            for (Status.Code result : results) {
                new CallRecord(log, "etcdserverpb.KV/Range", CallOrigin.ofConnection(null, null))
                        .revision(7)
                        .end(result);
            }
        }
        assertThat(Files.readAllLines(file).stream().map(line -> line.substring(line.indexOf("\"code\""))))
                .containsExactly("\"code\":\"OK\"}", "\"code\":\"OK\"}", "\"code\":\"NotFound\"}", "\"code\":\"OK\"}");
    }

    @Test
    void failedWriteLosesItsLinesAndLoggingContinues() throws Exception {
        AtomicInteger opened = new AtomicInteger();
        ByteArrayOutputStream taken = new ByteArrayOutputStream();
        AuditLog log = log(() -> {
            if (opened.incrementAndGet() == 1) {
                throw new IOException("No space left on device");
            }
            return taken;
        });
        try (log) {
            put(log, "gone");
            Eventually.await(TIMEOUT, () -> "the lost lines are counted", () -> log.lostLines() == 1);
            put(log, "there");
            Eventually.await(TIMEOUT, () -> "logging resumes", () -> log.writtenLines() == 1);
        }
        List<String> lines = taken.toString(StandardCharsets.UTF_8).lines().toList();
        assertThat(lines).hasSize(2);
        assertThat(lines.get(0)).endsWith("\"lost\":1}");
        assertThat(lines.get(1)).contains("\"key\":\"there\"");
    }

    @Test
    void failedWriteLosesOnlyItsBatch() throws Exception {
        int lines = 2_000; // fills several batches
        AtomicInteger failures = new AtomicInteger();
        OutputStream full = new ByteArrayOutputStream() {
            @Override
            public void flush() throws IOException {
                failures.incrementAndGet();
                throw new IOException("No space left on device");
            }
        };
        ByteArrayOutputStream taken = new ByteArrayOutputStream();
        AuditLog log = new AuditLog(() -> failures.get() == 0 ? full : taken, this::thread, 32 << 20);
        for (int i = 0; i < lines; i++) {
            put(log, "k" + i);
        }
        try (log) {
            log.start();
            Eventually.await(TIMEOUT, () -> "logging resumes", () -> log.writtenLines() + log.lostLines() == lines);
        }
        assertThat(failures).hasValue(1);
        long lost = log.lostLines();
        assertThat(lost).isBetween(2L, AuditLog.BATCH_BYTES / 100L);
        List<String> written =
                taken.toString(StandardCharsets.UTF_8).strip().lines().toList();
        assertThat(written).hasSize(1 + lines - (int) lost);
        assertThat(written.get(0)).endsWith("\"lost\":" + lost + "}");
        assertThat(written.get(1)).contains("\"key\":\"k" + lost + "\"");
    }

    @Test
    void hungDiskDoesNotBlockClose() throws Exception {
        BlockedDisk disk = new BlockedDisk();
        AuditLog log = log(() -> disk);
        put(log, "late");
        disk.reached.await();
        log.close();
        disk.free.countDown();
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(disk.taken()).as("the write is not interrupted").contains("\"key\":\"late\"");
    }

    @Test
    void unreadPipeDoesNotBlockCallers() throws Exception {
        Path pipe = directory.resolve("pipe");
        try {
            assumeThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                    .isZero();
        } catch (IOException noSuchProgram) {
            assumeThat(noSuchProgram).as("mkfifo").isNull();
        }
        try (AuditLog log = log(pipe, 4 << 10, 0)) {
            for (int i = 0; i < OVERFLOWING_LINES; i++) {
                put(log, LONG_KEY + i);
            }
            assertThat(log.lostLines()).isPositive();

            try (BufferedReader reader = Files.newBufferedReader(pipe)) {
                assertThat(reader.readLine()).startsWith("{\"time\":").endsWith("}");
            }
            for (int i = 0; i < OVERFLOWING_LINES; i++) {
                put(log, "again" + i);
            }
        }
        assertThat(directory).as("a pipe is not rotated").isDirectoryNotContaining("glob:**pipe-*");
        for (Thread thread : threads) {
            thread.join();
        }
    }

    @Test
    void fullFileIsRotatedAndOldFilesAreDeleted() throws Exception {
        Path file = directory.resolve("audit.log");
        int lines = 2_000;
        try (AuditLog log = log(file, 4 << 10, 0)) {
            for (int i = 0; i < lines; i++) {
                put(log, "k" + i);
                if (i % 100 == 0) {
                    int upTo = i;
                    Eventually.await(TIMEOUT, () -> "written", () -> log.writtenLines() > upTo);
                }
            }
        }
        List<String> all = new ArrayList<>();
        List<Path> files;
        try (Stream<Path> found = Files.list(directory)) {
            files = found.toList();
        }
        for (Path each : files) {
            all.addAll(Files.readAllLines(each));
        }
        assertThat(files).hasSizeGreaterThan(2).contains(file);
        assertThat(all).hasSize(lines).allMatch(line -> line.startsWith("{\"time\":\"") && line.endsWith("\"OK\"}"));
    }

    @Test
    void startFailsIfTheFileCannotBeCreated() {
        assertThatThrownBy(() -> log(directory, 1 << 20, 0)).hasMessageContaining("--audit-log");
        assertThatThrownBy(() -> log(directory.resolve("no/such"), 1 << 20, 0)).hasMessageContaining("--audit-log");
    }
}
