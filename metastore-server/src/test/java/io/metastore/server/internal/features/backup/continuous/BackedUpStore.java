package io.metastore.server.internal.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.config.BackupConfig;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.continuous.write.ContinuousBackup;
import io.metastore.server.internal.features.backup.continuous.write.Upkeep;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.replication.LogReader;
import io.metastore.server.process.Eventually;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;

/** A state machine with a continuous backup, a manual clock and no Raft. */
final class BackedUpStore implements AutoCloseable {
    static final Duration BOUND = Duration.ofSeconds(30);

    final AtomicLong millis =
            new AtomicLong(Instant.parse("2026-01-01T00:00:00Z").toEpochMilli());
    final KvEngine engine;
    final StateMachine state;
    MemberDirectory directory;
    BackupConfig config;
    final Path data;
    private final List<Thread> threads = new ArrayList<>();
    /** The Raft log. */
    final Map<Long, LogReader.Entry> log = new ConcurrentHashMap<>();

    ContinuousBackup backup;
    private long sequence;

    /** @param history stores with the same value apply the same entries */
    BackedUpStore(Path root, Path scratch, long history) throws IOException {
        this(history, root, Files.createTempDirectory(scratch, "data"));
        startBackup();
    }

    private BackedUpStore(long history, Path root, Path data) throws IOException {
        this(history, root, data, new MemoryEngine(), null);
    }

    /** Creates the store without starting the backup. */
    BackedUpStore(Path root, Path scratch, KvEngine engine) throws IOException {
        this(1, root, Files.createTempDirectory(scratch, "data"), engine, null);
    }

    private BackedUpStore(long history, Path root, Path data, KvEngine engine, BoltFile snapshot) throws IOException {
        this.engine = engine;
        if (snapshot != null) {
            StateMachine.restore(engine, snapshot, List.of(), 0, 1, 1, bytes -> {});
        }
        state = StateMachine.open(engine, MvccConfig.DEFAULT);
        this.data = data;
        sequence = history << 32;
        directory = new MemberDirectory(BackupStorage.directory(root), "m/1", 1, data, SpaceGuard.of());
        config =
                new BackupConfig(root, Duration.ofMillis(10), Duration.ofDays(1), Duration.ofDays(1), Optional.empty());
    }

    void startBackup() {
        startBackup(1);
    }

    void startBackup(long clusterId) {
        ThreadFactory factory = task -> {
            Thread thread = new Thread(task);
            threads.add(thread);
            return thread;
        };
        backup = new ContinuousBackup(
                config,
                directory,
                state,
                clusterId,
                1 << 20,
                factory,
                () -> Instant.ofEpochMilli(millis.get()),
                () -> false,
                () -> false);
        backup.readLogFrom(index -> Optional.ofNullable(log.get(index)));
    }

    /** Stops the backup. Unlike a member, waits for the backup threads without a timeout. */
    void stopBackup() {
        backup.close();
        threads.forEach(Uninterruptibles::joinUninterruptibly);
    }

    /** Returns the same member after a crash that lost all of its unflushed state. */
    BackedUpStore crash(long history) throws IOException {
        BackedUpStore restarted = restartWithoutBackup(history, data);
        restarted.startBackup();
        return restarted;
    }

    /** Starts a new member a minute later, from a snapshot or else empty. */
    BackedUpStore successor(long history, Path snapshot) throws IOException {
        long now = millis.get() + 60_000;
        try (BoltFile file = snapshot == null ? null : BoltFile.open(snapshot)) {
            BackedUpStore next = new BackedUpStore(
                    history,
                    config.directory(),
                    Files.createTempDirectory(data.getParent(), "data"),
                    new MemoryEngine(),
                    file);
            if (file != null) {
                Origin.of(file, now).toMarker().write(Origin.fileIn(next.data));
            }
            next.millis.set(now);
            next.startBackup();
            return next;
        }
    }

    Path copyData(Path target) throws IOException {
        Files.createDirectory(target);
        for (Path file : list(data)) {
            Files.copy(file, target.resolve(file.getFileName()));
        }
        return target;
    }

    /** Returns a member with an empty state and the given data directory. */
    BackedUpStore restartWithoutBackup(long history, Path data) throws IOException {
        close();
        BackedUpStore restarted = new BackedUpStore(history, config.directory(), data);
        restarted.millis.set(millis.get() + 1);
        return restarted;
    }

    void awaitWriterIn(String... methods) {
        Eventually.await(
                BOUND,
                () -> "a writer in " + List.of(methods),
                () -> threads.stream()
                        .map(thread -> Arrays.toString(thread.getStackTrace()))
                        .anyMatch(stack -> Arrays.stream(methods).allMatch(stack::contains)));
    }

    /** Applies one entry, a second after the previous one. */
    void apply(Command... commands) {
        millis.addAndGet(1000);
        long index = state.appliedIndex() + 1;
        for (Command command : commands) {
            assertThat(state.apply(command, index, 1)).isInstanceOf(Outcome.Applied.class);
        }
        ByteBuffer entry = ByteBuffer.wrap(CommandCodec.encode(1, sequence++, List.of(commands)));
        log.put(index, new LogReader.Entry(1, entry));
        if (backup != null) {
            backup.listener().applied(index, 1, entry);
        }
        state.commit(index, 1);
    }

    /** Waits until the backup age metric shows that the current state can be restored. */
    void awaitBackup() {
        long start = System.nanoTime();
        Eventually.await(BOUND, () -> "a current backup", () -> {
            millis.incrementAndGet();
            backup.tick(() -> CompletableFuture.completedFuture(null));
            return System.nanoTime() - start > backup.age().toNanos();
        });
    }

    /** Puts the keys so that each is in a separate incremental backup file. */
    void putEach(String... keys) {
        for (String key : keys) {
            apply(put(key, 0));
            awaitBackup();
        }
    }

    /** Applies the retention twice, because a run that finds corruption deletes nothing. */
    void prune(long cutoffMillis) throws IOException {
        Upkeep upkeep = new Upkeep(config, directory, () -> null, InstantSource.system());
        upkeep.run(cutoffMillis);
        upkeep.run(cutoffMillis);
    }

    /** Reads a gauge once the member has checked its files. */
    double gauge(String name) {
        Metrics metrics = new Metrics();
        backup.bindTo(metrics);
        Eventually.await(
                BOUND, () -> "a restorable backup", () -> metrics.gaugeValue("metastore_backup_restorable") == 1);
        return metrics.gaugeValue("metastore_backup_" + name);
    }

    Path chain() throws IOException {
        List<Location> chains = directory.chains();
        return path(chains.get(chains.size() - 1));
    }

    static Path path(Location location) {
        return location.localPath().orElseThrow();
    }

    static List<Path> list(Path directory) throws IOException {
        return Location.of(directory).list().files().stream()
                .map(BackedUpStore::path)
                .toList();
    }

    Span span() throws IOException {
        return Chain.read(Location.of(chain())).spans().get(0);
    }

    Path snapshot() throws IOException {
        try (SnapshotCopy copy = new SnapshotCopy(state)) {
            Path file = chain().resolve(FullSnapshot.name(copy.index(), millis.get()));
            copy.write(Location.of(file), bytes -> {});
            return file;
        }
    }

    Path incrementOf(long revision) throws IOException {
        LogRange log = span().log();
        return path(log.from(log.lastWhile(each -> each.revision() < revision).index() + 1)
                .get(0)
                .file());
    }

    static Command put(String key, long lease) {
        return new Command.Put(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setLease(lease)
                .build());
    }

    @Override
    public void close() {
        stopBackup();
        state.close();
        engine.close();
    }
}
