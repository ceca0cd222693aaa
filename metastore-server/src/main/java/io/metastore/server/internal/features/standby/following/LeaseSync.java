package io.metastore.server.internal.features.standby.following;

import com.google.common.collect.Lists;
import io.metastore.api.log.SourceLeases;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseLeasesResponse;
import io.metastore.api.rpc.LeaseStatus;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;

/** Copies the source's leases with their granted TTLs. Their keys arrive through the watch. Thread-safe. */
public final class LeaseSync {
    private static final int LEASES_PER_STEP = 4096;
    private static final int CONCURRENT_QUERIES = 128;

    private final Lessor local;
    private final StepLog log;
    private final ReentrantLock lock = new ReentrantLock(true);

    private final LocalSpace space;

    /** Leases that recent events name. */
    private final Set<Long> named = ConcurrentHashMap.newKeySet();

    private volatile boolean queriesKnown;

    public LeaseSync(Lessor local, StepLog log, LocalSpace space) {
        this.local = local;
        this.log = log;
        this.space = space;
    }

    /** Notes the lease of an event, so that its TTL is copied before the next poll. */
    void onEvent(long lease) {
        if (lease != Lease.NONE
                && named.size() < LEASES_PER_STEP
                && (queriesKnown || local.find(lease).isEmpty())) {
            named.add(lease);
        }
    }

    /** Makes {@link #onEvent} also cover IDs that may have been granted again. */
    public void queryKnownLeases(boolean enabled) {
        queriesKnown = enabled;
    }

    void queryNamed(Source source) {
        source.scope().locked(lock, () -> {
            for (List<Long> ids : Lists.partition(List.copyOf(named), CONCURRENT_QUERIES)) {
                ids.forEach(named::remove);
                query(source, ids);
            }
        });
    }

    public void copy(EtcdSnapshotReader snapshot, boolean firstSeed) throws IOException {
        LongAdder count = new LongAdder();
        snapshot.leases(lease -> count.increment());
        space.requireLeases(count.sum());
        removeRevoked(snapshot, firstSeed);

        SourceLeases.Builder step = SourceLeases.newBuilder();
        snapshot.leases(lease -> {
            addIfChanged(step, lease.id(), lease.ttlSeconds());
            if (step.getPresentCount() == LEASES_PER_STEP) {
                commit(step);
            }
        });
        commit(step);
    }

    /**
     * Removes the leases that the snapshot lacks. After the first seed, those with keys stay, so that the keys still expire
     * after a forced promotion.
     */
    void removeRevoked(EtcdSnapshotReader snapshot, boolean firstSeed) {
        Set<Long> absent = localIds();
        try {
            snapshot.leases(lease -> absent.remove(lease.id()));
        } catch (IOException unreadable) {
            throw StandbyException.of(unreadable);
        }
        for (List<Long> ids : Lists.partition(List.copyOf(absent), LEASES_PER_STEP)) {
            commit(SourceLeases.newBuilder()
                    .addAllAbsent(ids)
                    .setListedAfter(Long.MAX_VALUE)
                    .setListedBefore(firstSeed ? 0 : Long.MAX_VALUE));
        }
    }

    private Set<Long> localIds() {
        return local.all().stream().map(Lease::id).collect(Collectors.toCollection(HashSet::new));
    }

    /** Adds new leases and removes revoked ones. */
    public void poll(Source source) {
        source.scope().locked(lock, () -> reconcile(source));
        queryNamed(source);
    }

    /** Queries every TTL, because a client may revoke an ID and grant it again between two polls. */
    public void refresh(Source source) {
        for (List<Long> ids :
                Lists.partition(local.all().stream().map(Lease::id).toList(), CONCURRENT_QUERIES)) {
            source.scope().locked(lock, () -> query(source, ids));
        }
    }

    private void reconcile(Source source) {
        Set<Long> absent = localIds();
        ResponseHeader before = source.current();
        LeaseLeasesResponse listed =
                source.call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
        if (source.checked(listed.getHeader()).getMemberId() != before.getMemberId()) {
            throw new StandbyException(
                    "one endpoint reaches several members: list the members themselves in --standby-of");
        }
        space.requireLeases(listed.getLeasesCount());
        List<Long> unknown = new ArrayList<>();
        for (LeaseStatus lease : listed.getLeasesList()) {
            absent.remove(lease.getID());
            // Only a provisional lease has a remaining TTL.
            if (local.find(lease.getID())
                    .filter(known -> known.remainingSeconds() == 0)
                    .isEmpty()) {
                unknown.add(lease.getID());
            }
        }
        for (List<Long> ids : Lists.partition(List.copyOf(absent), LEASES_PER_STEP)) {
            commit(SourceLeases.newBuilder()
                    .addAllAbsent(ids)
                    .setListedAfter(before.getRevision())
                    .setListedBefore(source.current().getRevision()));
        }
        Lists.partition(unknown, CONCURRENT_QUERIES).forEach(ids -> query(source, ids));
    }

    private void query(Source source, List<Long> ids) {
        List<CompletableFuture<LeaseTimeToLiveResponse>> responses = ids.stream()
                .map(id -> source.send(
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        LeaseTimeToLiveRequest.newBuilder().setID(id).build()))
                .toList();
        SourceLeases.Builder step = SourceLeases.newBuilder();
        for (CompletableFuture<LeaseTimeToLiveResponse> response : responses) {
            LeaseTimeToLiveResponse lease = source.scope().await(response);
            if (lease.getGrantedTTL() > 0) {
                addIfChanged(step, lease.getID(), lease.getGrantedTTL());
            }
        }
        commit(step);
    }

    private void addIfChanged(SourceLeases.Builder step, long id, long ttl) {
        if (!local.find(id).equals(Optional.of(new Lease(id, ttl, 0)))) {
            step.addPresent(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl));
        }
    }

    private void commit(SourceLeases.Builder step) {
        if (step.getPresentCount() + step.getAbsentCount() > 0) {
            log.commit(StandbyStep.newBuilder().setLeases(step));
            step.clear();
        }
    }
}
