package io.metastore.server.corruption;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.EtcdException;
import io.metastore.api.peer.HashAnswer;
import io.metastore.api.peer.HashQuery;
import io.metastore.raft.PeerTransport;
import io.metastore.server.peer.PeerException;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Computes the local KV hash and fetches those of peers (etcd: server/etcdserver/corrupt.go,
 * getPeerHashKVs and hashKVHandler). Thread-safe; hashes are computed only on the {@code admin}
 * thread.
 */
public final class PeerHashes {
    private static final String HASH_KV = "HashKV";

    private final StateMachine state;
    private final PeerNetwork peers;
    private final Executor admin;
    private final Duration timeout;

    /**
     * Starts serving peers' hash requests.
     * @param admin may block on disk I/O
     * @param timeout the timeout of a request to a peer
     */
    public PeerHashes(StateMachine state, PeerNetwork peers, Executor admin, Duration timeout) {
        this.state = state;
        this.peers = peers;
        this.admin = admin;
        this.timeout = timeout;
        peers.handle(HASH_KV, (from, body, reply) -> handleRequest(body, reply));
    }

    /** Computes the local hash. Fails as {@link StateMachine#hashKv} does, or if the admin thread is overloaded. */
    CompletableFuture<KvHash> here(long revision) {
        try {
            return CompletableFuture.supplyAsync(() -> state.hashKv(revision), admin);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(full);
        }
    }

    /** Requests the hashes of the peers concurrently. The future never fails. */
    CompletableFuture<List<PeerHash>> of(Collection<Long> members, long revision) {
        byte[] query = HashQuery.newBuilder().setRevision(revision).build().toByteArray();
        List<CompletableFuture<PeerHash>> responses = new ArrayList<>();
        for (long member : members) {
            responses.add(peers.call(member, HASH_KV, query, timeout)
                    .thenApply(body -> read(member, body))
                    .exceptionally(failure -> silent(member, failure)));
        }
        return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
                .thenApply(
                        all -> responses.stream().map(CompletableFuture::join).toList());
    }

    /** Waits until the peer is connected or proves unreachable for now. */
    void awaitConnection(long member) throws InterruptedException {
        try (PeerTransport.Client client = peers.connect(member)) {
            var unused = client.awaitReachable(member, timeout.toMillis());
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
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return new PeerHash.Silent(
                member,
                cause instanceof PeerException known ? known.etcdError() : null,
                String.valueOf(cause.getMessage()));
    }

    private void handleRequest(byte[] body, PeerTransport.Reply reply) {
        long revision;
        try {
            revision = HashQuery.parseFrom(body).getRevision();
        } catch (InvalidProtocolBufferException malformed) {
            reply.failed(malformed);
            return;
        }
        try {
            admin.execute(() -> hash(revision, reply));
        } catch (RejectedExecutionException full) {
            reply.failed(new PeerException(PeerException.Kind.BUSY, "too many requests"));
        }
    }

    private void hash(long revision, PeerTransport.Reply reply) {
        try {
            KvHash hash = state.hashKv(revision);
            reply.answered(HashAnswer.newBuilder()
                    .setHash(hash.hash())
                    .setCompactRevision(hash.compactRevision())
                    .setCurrentRevision(state.store().currentRevision())
                    .build()
                    .toByteArray());
        } catch (EtcdException known) {
            reply.failed(new PeerException(
                    PeerException.Kind.ETCD_ERROR, known.error().name()));
        } catch (RuntimeException failure) {
            reply.failed(failure);
        }
    }
}
