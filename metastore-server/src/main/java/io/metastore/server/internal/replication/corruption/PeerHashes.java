package io.metastore.server.internal.replication.corruption;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.peer.HashAnswer;
import io.metastore.api.peer.HashQuery;
import io.metastore.internal.concurrent.Completions;
import io.metastore.raft.PeerTransport;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.replication.BlockingCalls;
import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Computes the local KV hash and fetches those of peers (etcd: server/etcdserver/corrupt.go, getPeerHashKVs and
 * hashKVHandler). Thread-safe.
 *
 * <p>A hash can take minutes. The peer therefore responds with {@link #STILL_HASHING} well within the request timeout,
 * and continues only while the caller repeats the request.
 */
public final class PeerHashes {
    /** The hash of a revision under the peer's compact revision. */
    private static final String STATE_HASH = "StateHash";
    /** The hash that a compaction has stored. */
    private static final String COMPACTION_HASH = "CompactionHash";

    private static final String STILL_HASHING = "still hashing";
    /** A peer that hashes more slowly than this has a stalled disk. */
    private static final long MIN_BYTES_PER_SECOND = 1 << 20;

    private static final long RETRY_MILLIS = 20;
    /** No member has this ID. */
    private static final long SELF = 0;

    private final StateMachine state;
    private final PeerNetwork peers;
    private final ScheduledExecutorService timer;
    private final BlockingCalls blocking;
    private final HashJobs jobs;
    private final Duration timeout;

    /**
     * Starts serving peers' hash requests.
     * @param executor computes the hashes
     * @param timeout the timeout of a request to a peer
     */
    public PeerHashes(
            StateMachine state, PeerNetwork peers, Executor executor, BlockingCalls blocking, Duration timeout) {
        this.state = state;
        this.peers = peers;
        this.timer = peers.eventLoop().orElseThrow();
        this.blocking = blocking;
        this.jobs = new HashJobs(this::hashState, executor, timer);
        this.timeout = timeout;
        peers.handle(STATE_HASH, (from, body, reply) -> parse(body, reply, at -> serveState(from, at, reply)));
        peers.handle(COMPACTION_HASH, (from, body, reply) -> parse(body, reply, at -> serveCompaction(at, reply)));
    }

    /** Computes the local hash. Fails as {@link StateMachine#hashKv} does, or if the executor is overloaded. */
    CompletableFuture<KvHash> here(long revision) {
        HashJobs.Claim claim = jobs.claim(SELF, revision);
        return claim.result().whenComplete((hash, failure) -> claim.release());
    }

    /**
     * Requests the peers' hashes of a revision. The future never fails.
     *
     * @param awaitRevision whether to wait up to the request timeout for a peer to apply the revision
     */
    CompletableFuture<List<PeerHash>> ofState(Collection<Long> members, long revision, boolean awaitRevision) {
        long now = System.nanoTime();
        long lagDeadline = awaitRevision ? now + timeout.toNanos() : now;
        long deadline = now
                + timeout.multipliedBy(4)
                        .plusSeconds(state.dbSizeInUse() / MIN_BYTES_PER_SECOND)
                        .toNanos();
        return ofAll(members, member -> blocking.call(() -> poll(member, revision, lagDeadline, deadline)));
    }

    /** Requests the hashes that the peers stored for a compaction. The future never fails. */
    CompletableFuture<List<PeerHash>> ofCompaction(Collection<Long> members, long revision) {
        return ofAll(members, member -> call(member, COMPACTION_HASH, revision));
    }

    private static CompletableFuture<List<PeerHash>> ofAll(
            Collection<Long> members, LongFunction<CompletableFuture<byte[]>> request) {
        return Completions.callAll(
                        members,
                        member -> request.apply(member)
                                .thenApply(body -> read(member, body))
                                .exceptionally(failure -> silent(member, failure)))
                .thenApply(hashes -> List.copyOf(hashes.values()));
    }

    private byte[] poll(long member, long revision, long lagDeadline, long deadline)
            throws InterruptedException, ExecutionException {
        while (true) {
            try {
                return call(member, STATE_HASH, revision).get();
            } catch (ExecutionException failure) {
                long now = System.nanoTime();
                boolean repeats = failure.getCause() instanceof PeerException known
                        && ((STILL_HASHING.equals(known.getMessage()) && deadline - now > 0)
                                || (known.etcdError() == EtcdError.FUTURE_REVISION && lagDeadline - now > 0));
                if (!repeats) {
                    throw failure;
                }
            }
            Thread.sleep(RETRY_MILLIS);
        }
    }

    private CompletableFuture<byte[]> call(long member, String method, long revision) {
        byte[] query = HashQuery.newBuilder().setRevision(revision).build().toByteArray();
        return peers.call(member, method, query, timeout);
    }

    /** Waits until the peer is connected or proves unreachable for now. */
    void awaitConnection(long member) throws InterruptedException {
        try (PeerTransport.Client client = peers.connect(member)) {
            var _ = client.awaitReachable(member, timeout.toMillis());
        }
    }

    private static PeerHash read(long member, byte[] body) {
        try {
            HashAnswer response = HashAnswer.parseFrom(body);
            return new PeerHash.Told(
                    member, response.getHash(), response.getCompactRevision(), response.getCurrentRevision());
        } catch (InvalidProtocolBufferException malformed) {
            return new PeerHash.Silent(member, null, String.valueOf(malformed.getMessage()));
        }
    }

    private static PeerHash silent(long member, Throwable failure) {
        Throwable cause = Completions.causeOf(failure);
        return new PeerHash.Silent(
                member,
                cause instanceof PeerException known ? known.etcdError() : null,
                String.valueOf(cause.getMessage()));
    }

    private static void parse(byte[] body, PeerTransport.Reply reply, LongConsumer handler) {
        try {
            handler.accept(HashQuery.parseFrom(body).getRevision());
        } catch (InvalidProtocolBufferException malformed) {
            reply.failed(malformed);
        }
    }

    private void serveState(long member, long revision, PeerTransport.Reply reply) {
        HashJobs.Claim claim = jobs.claim(member, revision);
        claim.releaseAfter(timeout);
        CompletableFuture<KvHash> response = claim.result();
        var timing = timer.schedule(
                () -> response.completeExceptionally(new PeerException(PeerException.Kind.BUSY, STILL_HASHING)),
                timeout.toNanos() / 4,
                TimeUnit.NANOSECONDS);
        var _ = response.whenComplete((hash, failure) -> {
            timing.cancel(false);
            if (!(failure instanceof PeerException)) {
                claim.release();
            }
            respond(hash, failure, reply);
        });
    }

    private void serveCompaction(long revision, PeerTransport.Reply reply) {
        // As in etcd, only the leader needs the feature gate.
        state.store().compactor().hashAll();
        stored(revision)
                .ifPresentOrElse(
                        hash -> respond(hash, null, reply),
                        () -> reply.failed(new PeerException(PeerException.Kind.BUSY, "no hash is stored")));
    }

    private Optional<KvHash> stored(long revision) {
        return state.store().compactionHashes().stream()
                .filter(hash -> hash.hashRevision() == revision)
                .findAny();
    }

    /** Ignores a stored hash, which a member that has restarted would not have. */
    private KvHash hashState(long revision) {
        if (stored(revision).isEmpty()) {
            return state.hashKv(revision);
        }
        long compacted = state.store().compactedRevision();
        return new KvHash(state.store().hashKv(revision, compacted), compacted, revision);
    }

    private void respond(@Nullable KvHash hash, @Nullable Throwable failure, PeerTransport.Reply reply) {
        if (hash == null) {
            reply.failed(errorOf(Completions.causeOf(Objects.requireNonNull(failure))));
            return;
        }
        reply.answered(HashAnswer.newBuilder()
                .setHash(hash.hash())
                .setCompactRevision(hash.compactRevision())
                .setCurrentRevision(state.store().currentRevision())
                .build()
                .toByteArray());
    }

    private static PeerException errorOf(Throwable cause) {
        return switch (cause) {
            case PeerException known -> known;
            case EtcdException known ->
                new PeerException(PeerException.Kind.ETCD_ERROR, known.error().name());
            case RejectedExecutionException _ -> new PeerException(PeerException.Kind.BUSY, "too many requests");
            default -> new PeerException(PeerException.Kind.UNKNOWN, String.valueOf(cause.getMessage()));
        };
    }
}
