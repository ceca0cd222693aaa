package io.metastore.server.internal.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.LeaseCheckpointRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.bolt.BoltBucket;
import io.metastore.storage.bolt.BoltEntries;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltStream;
import io.metastore.storage.bolt.BoltVisitor;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Renewal;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;

/** The real state machine and expiry queue of the leader in {@link SimulatedRecoveries}. */
final class SimulatedStore implements AutoCloseable {
    private static final long TTL_SECONDS = 60;
    private static final long TERM = 1;

    /**
     * The origin and the log of a member.
     *
     * @param snapshot the file that it was restored from, with {@code bump}; null if it began empty
     */
    record Disk(Path snapshot, long bump, List<Command> log) {}

    private final Disk base;
    private final List<Command> log = new ArrayList<>();
    private final StateMachine state;
    private final ExpiryQueue queue;

    SimulatedStore(Disk files, List<Member> members, LongSupplier seconds) {
        base = files;
        MemoryEngine engine = new MemoryEngine();
        if (files.snapshot != null) {
            try (BoltFile file = BoltFile.open(files.snapshot)) {
                StateMachine.restore(engine, file, members, files.bump, 1, TERM, bytes -> {});
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
        state = StateMachine.open(engine, MvccConfig.DEFAULT);
        queue = new ExpiryQueue(() -> TimeUnit.SECONDS.toNanos(seconds.getAsLong()));
        state.leases().addListener(queue);
        files.log.forEach(this::commit);
    }

    Disk files() {
        return new Disk(base.snapshot, base.bump, List.copyOf(log));
    }

    MvccStore keys() {
        return state.store();
    }

    void commit(Command command) {
        log.add(command);
        long index = state.appliedIndex() + 1;
        var unused = state.apply(command, index, TERM);
        state.commit(index, TERM);
    }

    /** Returns the revision of the write. */
    long put() {
        commit(new Command.Put(
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build()));
        return keys().currentRevision();
    }

    // Leases, as LeaseKeeper and CheckpointWriter handle them

    void lead() {
        queue.promote(0);
    }

    /** Returns the TTL. */
    long grant(long id) {
        commit(new Command.LeaseGrant(
                LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build()));
        return TTL_SECONDS;
    }

    /** Returns the acknowledged TTL, which is 0 for a lease that is gone. */
    long renew(long id) {
        if (!(queue.renew(id) instanceof Renewal.Renewed renewed)) {
            return 0;
        }
        if (renewed.clearCheckpoint()) {
            checkpoint(id, 0);
            queue.cleared(id);
        }
        return renewed.ttlSeconds();
    }

    /** Returns the leases that have expired. */
    List<Long> checkpointAndExpire() {
        queue.takeCheckpoints(Integer.MAX_VALUE).forEach(due -> checkpoint(due.id(), due.remainingSeconds()));
        List<Long> expired = queue.takeExpired(Integer.MAX_VALUE);
        if (!expired.isEmpty()) {
            commit(new Command.RevokeExpired(expired, TERM));
        }
        return expired;
    }

    private void checkpoint(long id, long remainingSeconds) {
        LeaseCheckpointRequest.Builder request = LeaseCheckpointRequest.newBuilder();
        request.addCheckpointsBuilder().setID(id).setRemainingTTL(remainingSeconds);
        commit(new Command.LeaseCheckpoint(request.build()));
    }

    // Snapshot files

    void save(Path file, boolean withCheckpoints) throws IOException {
        try (Backup backup = state.backup("3.7.0")) {
            write(file, backup::read);
        }
        if (withCheckpoints) {
            try (BoltStream rewritten = BoltStream.open(bucketsWithCheckpoints(file))) {
                write(file, rewritten::read);
            }
        }
    }

    static List<Lease> leasesIn(Path snapshot) throws IOException {
        List<Lease> leases = new ArrayList<>();
        try (BoltFile file = BoltFile.open(snapshot)) {
            new EtcdSnapshotReader(file).leases(leases::add);
        }
        return leases;
    }

    private static void write(Path file, ToIntFunction<byte[]> source) throws IOException {
        byte[] buffer = new byte[64 << 10];
        try (OutputStream out = Files.newOutputStream(file)) {
            for (int bytes; (bytes = source.applyAsInt(buffer)) > 0; ) {
                out.write(buffer, 0, bytes);
            }
        }
    }

    private List<BoltBucket> bucketsWithCheckpoints(Path snapshot) throws IOException {
        Map<String, List<Row>> buckets = new TreeMap<>();
        try (BoltFile file = BoltFile.open(snapshot)) {
            file.walk(new BoltVisitor() {
                private String bucket;

                @Override
                public void bucket(byte[] name) {
                    bucket = new String(name, UTF_8);
                    buckets.put(bucket, new ArrayList<>());
                }

                @Override
                public void entry(byte[] key, byte[] value) {
                    byte[] stored = bucket.equals("lease")
                            ? state.leases()
                                    .find(Lease.decode(value).id())
                                    .orElseThrow()
                                    .encode()
                            : value;
                    buckets.get(bucket).add(new Row(ByteString.copyFrom(key), ByteString.copyFrom(stored)));
                }
            });
        }
        List<BoltBucket> result = new ArrayList<>();
        buckets.forEach((name, rows) -> result.add(BoltBucket.measured(name, () -> new Rows(rows))));
        return result;
    }

    private record Row(ByteString key, ByteString value) {}

    private static final class Rows implements BoltEntries {
        private final List<Row> rows;
        private int index = -1;

        Rows(List<Row> rows) {
            this.rows = rows;
        }

        @Override
        public boolean next() {
            return ++index < rows.size();
        }

        @Override
        public byte[] key() {
            return rows.get(index).key.toByteArray();
        }

        @Override
        public byte[] value() {
            return rows.get(index).value.toByteArray();
        }

        @Override
        public int valueStart() {
            return 0;
        }

        @Override
        public int valueLength() {
            return rows.get(index).value.size();
        }

        @Override
        public void pause() {}

        @Override
        public void close() {}
    }

    @Override
    public void close() {
        state.close();
    }
}
