package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaderKey;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.LockResponse;
import io.metastore.api.rpc.ProclaimRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.ResignRequest;
import io.metastore.api.rpc.UnlockRequest;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Generates random lock and election calls. Each caller has a lease, and may lose it, cancel its call or use another
 * caller's key.
 */
final class QueueGenerator {
    private static final int LEASES = 4;
    private static final long UNKNOWN_LEASE = 0xabcdef;
    /** A lease ID that no caller can hold, because it is negative. */
    private static final long IMPOSSIBLE_LEASE = -3;

    private static final long LONG_SECONDS = 100_000;
    private static final long SHORT_SECONDS = 5;
    private static final long SERVERS_LEASE_SECONDS = 60;

    private final Random random;
    private final LockStep run;
    private final QueueRun queues;

    QueueGenerator(long seed, LockStep run, QueueRun queues) {
        this.random = new Random(seed);
        this.run = run;
        this.queues = queues;
        for (int lease = 1; lease <= LEASES; lease++) {
            grant(lease, LONG_SECONDS);
        }
    }

    void step() {
        int choice = random.nextInt(1_000);
        if (choice == 0) {
            expireLease();
        } else if (choice < 5) {
            lockWithoutLease();
        } else {
            call(name(), choice / 10);
        }
        queues.settle();
    }

    private void call(String name, int choice) {
        if (choice < 30) {
            lock(name, lease());
        } else if (choice < 50) {
            campaign(name, lease());
        } else if (choice < 65) {
            UnlockRequest unlock =
                    UnlockRequest.newBuilder().setKey(someKey(name)).build();
            run.call(Rpc.of(LockGrpc.getUnlockMethod(), unlock));
        } else if (choice < 73) {
            run.call(Rpc.of(ElectionGrpc.getProclaimMethod(), proclaim(name)));
        } else if (choice < 81) {
            run.call(Rpc.of(ElectionGrpc.getResignMethod(), resign(name)));
        } else if (choice < 88) {
            LeaderRequest leaderRequest =
                    LeaderRequest.newBuilder().setName(Keys.utf8(name)).build();
            run.call(Rpc.of(ElectionGrpc.getLeaderMethod(), leaderRequest));
        } else if (choice < 92) {
            long lease = anyLease();
            revoke(lease);
            grant(lease, LONG_SECONDS);
        } else if (choice < 95) {
            // Unlike etcd, MetaStore counts no key without a lease as a waiter, which ElectionServiceTest checks.
            ByteString key = someKey(name);
            boolean exists = queues.keys(name).stream()
                    .anyMatch(queued -> queued.getKey().equals(key));
            PutRequest put = PutRequest.newBuilder()
                    .setKey(key)
                    .setValue(value())
                    .setIgnoreLease(exists)
                    .setLease(exists ? 0 : anyLease())
                    .build();
            run.call(Rpc.of(KVGrpc.getPutMethod(), put));
        } else if (queues.waiting() > 0) {
            queues.cancelWaiter(random.nextInt(queues.waiting()));
        }
    }

    /** When a caller's lease expires, it leaves the queue and the next waiter proceeds. */
    private void expireLease() {
        String name = name();
        long lease = anyLease();
        long granted = System.nanoTime();
        revoke(lease);
        grant(lease, SHORT_SECONDS);
        queues.settle();
        for (long each : new long[] {lease, 1 + lease % LEASES}) {
            lock(name, each);
            queues.settle();
        }
        Episodes.awaitExpiry(run.first(), lease, granted, SHORT_SECONDS);
        Episodes.awaitExpiry(run.second(), lease, granted, SHORT_SECONDS);
        grant(lease, LONG_SECONDS);
    }

    /**
     * Each server grants a different lease to a caller without one, so check separately that each response names it.
     */
    private void lockWithoutLease() {
        LockRequest request =
                LockRequest.newBuilder().setName(Keys.utf8("nobody else's")).build();
        for (Side side : List.of(run.first(), run.second())) {
            String key = Episodes.on(side, Rpc.of(LockGrpc.getLockMethod(), request))
                    .message(LockResponse.class)
                    .getKey()
                    .toStringUtf8();
            long lease = Long.parseLong(key.replace("nobody else's/", ""), 16);
            long seconds = Episodes.on(side, Episodes.timeToLive(lease))
                    .message(LeaseTimeToLiveResponse.class)
                    .getGrantedTTL();
            if (seconds != SERVERS_LEASE_SECONDS) {
                throw new Difference(
                        "%s grants a lease of %d s for a lock request without a lease".formatted(side.name(), seconds));
            }
            Episodes.on(side, Rpc.of(LeaseGrpc.getLeaseRevokeMethod(), revocation(lease)));
        }
    }

    private void lock(String name, long lease) {
        LockRequest request = LockRequest.newBuilder()
                .setName(Keys.utf8(name))
                .setLease(lease)
                .build();
        queues.enter(name, lease, exists(lease), Rpc.of(LockGrpc.getLockMethod(), request));
    }

    private void campaign(String name, long lease) {
        CampaignRequest request = CampaignRequest.newBuilder()
                .setName(Keys.utf8(name))
                .setLease(lease)
                .setValue(value())
                .build();
        queues.enter(name, lease, exists(lease), Rpc.of(ElectionGrpc.getCampaignMethod(), request));
    }

    private String name() {
        return QueueRun.NAMES[random.nextInt(QueueRun.NAMES.length)];
    }

    private long lease() {
        int choice = random.nextInt(20);
        return choice == 0 ? UNKNOWN_LEASE : choice == 1 ? IMPOSSIBLE_LEASE : anyLease();
    }

    private long anyLease() {
        return 1 + random.nextInt(LEASES);
    }

    private static boolean exists(long lease) {
        return lease >= 1 && lease <= LEASES;
    }

    private void grant(long lease, long seconds) {
        LeaseGrantRequest grant =
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds).build();
        run.call(Rpc.of(LeaseGrpc.getLeaseGrantMethod(), grant));
    }

    private void revoke(long lease) {
        run.call(Rpc.of(LeaseGrpc.getLeaseRevokeMethod(), revocation(lease)));
    }

    private static LeaseRevokeRequest revocation(long lease) {
        return LeaseRevokeRequest.newBuilder().setID(lease).build();
    }

    private ByteString value() {
        return Keys.utf8("v" + random.nextInt(3));
    }

    private ProclaimRequest proclaim(String name) {
        ProclaimRequest.Builder request = ProclaimRequest.newBuilder().setValue(value());
        return isLeaderMissing()
                ? request.build()
                : request.setLeader(leaderKey(name)).build();
    }

    private ResignRequest resign(String name) {
        return isLeaderMissing()
                ? ResignRequest.getDefaultInstance()
                : ResignRequest.newBuilder().setLeader(leaderKey(name)).build();
    }

    private boolean isLeaderMissing() {
        return random.nextInt(8) == 0;
    }

    private LeaderKey leaderKey(String name) {
        Optional<KeyValue> key = queues.keys(name).stream()
                .filter(each -> random.nextInt(3) > 0 && each.getLease() != 0)
                .findFirst();
        LeaderKey.Builder leader = LeaderKey.newBuilder().setName(Keys.utf8(name));
        if (key.isEmpty()) {
            return leader.setKey(someKey(name))
                    .setRev(random.nextInt(5))
                    .setLease(1)
                    .build();
        }
        long wrong = random.nextInt(5) == 0 ? 1 : 0;
        return leader.setKey(key.get().getKey())
                .setRev(key.get().getCreateRevision() + wrong)
                .setLease(key.get().getLease())
                .build();
    }

    private ByteString someKey(String name) {
        List<KeyValue> keys = queues.keys(name);
        int choice = random.nextInt(10);
        if (choice == 0) {
            return ByteString.EMPTY;
        }
        return choice == 1 || keys.isEmpty()
                ? Keys.utf8(name + "/9")
                : keys.get(random.nextInt(keys.size())).getKey();
    }
}
