package io.metastore.server.memory;

import static io.metastore.server.memory.MemberHeap.OLD_RELEASE;

import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.DeletionBound;
import io.metastore.storage.state.LeaseBound;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limits on proposals that follow from the memory of all members. A peer's last report counts while it is down,
 * and a peer that has served but never reported counts as an old release. Thread-safe.
 *
 * <p>Every member keeps all leases on its heap, so the smallest heap limits their number. Deletes are limited only
 * during an upgrade from release a10d2fc2, whose members build a revision on the heap and report no heap size.
 */
@SuppressWarnings("deprecation") // the estimates of that release
public final class ClusterLimits {
    public static final Duration INTERVAL = Duration.ofSeconds(2);

    /** A peer that has reported its heap is polled only at every fifth tick. */
    private static final int TICKS_PER_REFRESH = 5;

    /** A lease takes up to 400 bytes on the leader, and leases may fill an eighth of the heap. */
    private static final int HEAP_BYTES_PER_LEASE = 8 * 400;

    private static final int TICKS_PER_WARNING = 30;
    private static final Logger LOG = LoggerFactory.getLogger(ClusterLimits.class);

    private final PeerHeapFile reports;
    private final MemberStore members;
    private final long memberId;
    private final MemberHeap ownHeap;
    private final LongFunction<CompletableFuture<Optional<MemberHeap>>> heapOfPeer;
    private final DeletionBound oldDeletions;
    private final LeaseBound oldLeases;

    // Guarded by this.
    private final Map<Long, MemberHeap> peerHeaps = new HashMap<>();
    private long ticks;

    private volatile long smallestHeap;
    private volatile OptionalLong smallestDataHeap = OptionalLong.empty();
    private volatile boolean upgrading;

    /**
     * Creates the limits from the stored reports.
     *
     * @param heapOfPeer requests a peer's heap sizes; empty if it is unreachable
     */
    public ClusterLimits(
            StateMachine state,
            long memberId,
            MemberHeap ownHeap,
            PeerHeapFile reports,
            LongFunction<CompletableFuture<Optional<MemberHeap>>> heapOfPeer) {
        this.members = state.members();
        this.memberId = memberId;
        this.ownHeap = ownHeap;
        this.heapOfPeer = heapOfPeer;
        this.oldDeletions = new DeletionBound(state.store(), ownHeap.workingBytes());
        this.oldLeases = new LeaseBound(state, ownHeap.workingBytes());
        this.reports = reports;
        peerHeaps.putAll(reports.load());
        update();
    }

    /** Polls the peers that are due. */
    public void tick() {
        for (long peer : duePeers()) {
            var unused = heapOfPeer.apply(peer).thenAccept(heap -> heap.ifPresent(sizes -> reported(peer, sizes)));
        }
    }

    public long maxLeases() {
        return smallestHeap / HEAP_BYTES_PER_LEASE;
    }

    /** The capacity of the smallest in-memory engine; empty if no member reports one. */
    public OptionalLong maxDataBytes() {
        return smallestDataHeap;
    }

    /** Whether a member may still run release a10d2fc2. */
    public boolean isUpgrading() {
        return upgrading;
    }

    /** The fraction of an old member's memory for deletes that the request needs; 0 if there is no old member. */
    public double deletionShare(DeleteRangeRequest delete) {
        return upgrading ? oldDeletions.share(delete) : 0;
    }

    public double deletionShare(TxnRequest txn) {
        return upgrading ? oldDeletions.share(txn) : 0;
    }

    /** Whether all members can delete the lease's keys. Reads the engine during an upgrade. */
    public boolean canRevoke(long lease) {
        return !upgrading || !oldLeases.hasManyKeys(lease) || !oldLeases.isTooLarge(lease);
    }

    private synchronized List<Long> duePeers() {
        List<Long> peers = members.members().stream()
                .map(Member::id)
                .filter(id -> id != memberId)
                .toList();
        peerHeaps.keySet().retainAll(peers);
        update();
        ticks++;
        if (ticks % TICKS_PER_WARNING == 0) {
            silentPeers()
                    .forEach(peer -> LOG.warn(
                            "large deletes are limited until a peer reports its release or is removed member={}",
                            Long.toHexString(peer.id())));
        }
        return peers.stream()
                .filter(peer -> ticks % TICKS_PER_REFRESH == 1
                        || peerHeaps.getOrDefault(peer, OLD_RELEASE).equals(OLD_RELEASE))
                .toList();
    }

    private synchronized void reported(long peer, MemberHeap heap) {
        peerHeaps.put(peer, heap);
        reports.store(peerHeaps);
        update();
    }

    private List<Member> silentPeers() {
        return members.members().stream()
                .filter(peer ->
                        peer.id() != memberId && !peer.clientUrls().isEmpty() && !peerHeaps.containsKey(peer.id()))
                .toList();
    }

    private void update() {
        upgrading = peerHeaps.containsValue(OLD_RELEASE) || !silentPeers().isEmpty();
        smallestHeap = smallest(MemberHeap::workingBytes).orElse(0);
        smallestDataHeap = smallest(MemberHeap::dataBytes);
    }

    private OptionalLong smallest(ToLongFunction<MemberHeap> size) {
        return Stream.concat(Stream.of(ownHeap), peerHeaps.values().stream())
                .mapToLong(size)
                .filter(bytes -> bytes > 0)
                .min();
    }
}
