package io.metastore.server.internal.replication.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.log.LevelRecord;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.cluster.FeatureLevel;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/** Exchanges status reports between members on demand. Every member responds, so that any one can run the console. */
public final class PeerStatus {
    private static final PeerMethod<Body, Report> STATUS =
            PeerMethod.poll("Status", new Codec<>(Report::encode, Report::decode));
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /**
     * A member's status. It is sent as two big-endian 8-byte fields, 16 unused bytes, a length-delimited record, the
     * candidacy and the level.
     * A receiver ignores further bytes.
     *
     * @param backupAgeSeconds NaN unless the member writes a continuous backup
     * @param levels the member's copy, which can have a history ID that the caller lacks
     * @param supportedLevel the highest feature level of its release
     */
    public record Report(
            long appliedIndex, double backupAgeSeconds, LevelRecord levels, Candidacy candidacy, int supportedLevel) {
        private static final int UNUSED_BYTES = 16;
        private static final int CANDIDACY_BYTES = 2 * Integer.BYTES + Long.BYTES;

        /** The member's leader priority. */
        public int priority() {
            return candidacy.priority();
        }

        byte[] encode() {

            byte[] record = levels.toByteArray();

            return ByteBuffer.allocate(Long.BYTES
                            + Double.BYTES
                            + UNUSED_BYTES
                            + 2 * Integer.BYTES
                            + record.length
                            + CANDIDACY_BYTES)
                    .putLong(appliedIndex)
                    .putDouble(backupAgeSeconds)
                    .put(new byte[UNUSED_BYTES])
                    .putInt(record.length)
                    .put(record)
                    .putInt(candidacy.priority())
                    .putLong(candidacy.healthyFor().toNanos())
                    .putInt(candidacy.reachedVoters())
                    .putInt(supportedLevel)
                    .array();
        }

        static Report decode(byte[] body) {
            ByteBuffer fields = ByteBuffer.wrap(body);
            return new Report(
                    fields.getLong(),
                    fields.getDouble(),
                    decodeLevels(fields.position(fields.position() + UNUSED_BYTES)),
                    new Candidacy(fields.getInt(), Duration.ofNanos(fields.getLong()), fields.getInt()),
                    fields.getInt());
        }

        private static LevelRecord decodeLevels(ByteBuffer fields) {
            int length = fields.getInt();
            ByteBuffer record = fields.slice(fields.position(), length);
            fields.position(fields.position() + length);
            try {
                return LevelRecord.parseFrom(record);
            } catch (InvalidProtocolBufferException malformed) {
                throw new IllegalArgumentException("malformed status report", malformed);
            }
        }
    }

    private final Replica replica;
    private final DoubleSupplier backupAgeSeconds;
    private final Supplier<Candidacy> candidacy;

    /** Starts serving peers' requests. */
    public PeerStatus(
            Replica replica, DoubleSupplier backupAgeSeconds, Supplier<Candidacy> candidacy, Executor executor) {
        this.replica = replica;
        this.backupAgeSeconds = backupAgeSeconds;
        this.candidacy = candidacy;
        replica.peers().handle(STATUS.name(), handler(this::local, executor));
    }

    /** Reading the applied index takes jraft's node lock, which the peer event loop must not wait for. */
    static PeerNetwork.Handler handler(Supplier<Report> report, Executor executor) {
        return (from, body, reply) -> {
            try {
                executor.execute(() -> reply.answered(report.get().encode()));
            } catch (RejectedExecutionException full) {
                reply.failed(new PeerException(PeerException.Kind.BUSY, "too many status requests"));
            }
        };
    }

    /** Requests a member's report. It is empty if the member is unreachable. */
    public CompletableFuture<Optional<Report>> of(long member) {
        if (member == replica.memberId()) {
            return CompletableFuture.completedFuture(Optional.of(local()));
        }
        return request(replica.peers(), member, TIMEOUT);
    }

    /** Like {@link #of}, for a peer. */
    public static CompletableFuture<Optional<Report>> request(PeerNetwork peers, long member, Duration timeout) {
        return STATUS.call(peers, member, Body.NONE, timeout)
                .thenApply(Optional::of)
                .exceptionally(failure -> Optional.empty());
    }

    private Report local() {
        return new Report(
                replica.raft().appliedIndex(),
                backupAgeSeconds.getAsDouble(),
                replica.state().members().levels().toRecord(),
                candidacy.get(),
                FeatureLevel.supported());
    }
}
