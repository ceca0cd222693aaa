package io.metastore.server.cluster;

import io.metastore.server.memory.MemberHeap;
import io.metastore.server.peer.PeerException;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.server.replication.Replica;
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
    private static final String METHOD = "Status";
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /**
     * A member's status. It is sent as big-endian 8-byte fields; a receiver ignores further bytes.
     *
     * @param backupAgeSeconds NaN unless the member writes a continuous backup
     * @param heap not sent by release a10d2fc2
     */
    public record Report(long appliedIndex, double backupAgeSeconds, MemberHeap heap) {
        private byte[] encode() {
            return ByteBuffer.allocate(3 * Long.BYTES + Double.BYTES)
                    .putLong(appliedIndex)
                    .putDouble(backupAgeSeconds)
                    .putLong(heap.workingBytes())
                    .putLong(heap.dataBytes())
                    .array();
        }

        private static Report decode(byte[] body) {
            ByteBuffer fields = ByteBuffer.wrap(body);
            return new Report(
                    fields.getLong(),
                    fields.getDouble(),
                    fields.hasRemaining()
                            ? new MemberHeap(fields.getLong(), fields.getLong())
                            : MemberHeap.OLD_RELEASE);
        }
    }

    private final Replica replica;
    private final MemberHeap heap;
    private final DoubleSupplier backupAgeSeconds;

    /** Starts serving peers' requests. */
    public PeerStatus(Replica replica, MemberHeap heap, DoubleSupplier backupAgeSeconds, Executor executor) {
        this.replica = replica;
        this.heap = heap;
        this.backupAgeSeconds = backupAgeSeconds;
        replica.peers().handle(METHOD, handler(this::local, executor));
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

    /** Requests a member's report. It is empty if the member is unreachable or too old to know the request. */
    public CompletableFuture<Optional<Report>> of(long member) {
        if (member == replica.memberId()) {
            return CompletableFuture.completedFuture(Optional.of(local()));
        }
        return request(replica.peers(), member);
    }

    /** Like {@link #of}, for a peer. */
    public static CompletableFuture<Optional<Report>> request(PeerNetwork peers, long member) {
        return peers.call(member, METHOD, new byte[0], TIMEOUT)
                .thenApply(body -> Optional.of(Report.decode(body)))
                .exceptionally(failure -> Optional.empty());
    }

    private Report local() {
        return new Report(replica.raft().appliedIndex(), backupAgeSeconds.getAsDouble(), heap);
    }
}
