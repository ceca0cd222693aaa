package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmResponse;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.time.Duration;

/** Steps that consist of several calls. No other request runs in between, so they can wait for timers. */
final class Episodes {

    private static final Duration EXPIRY_SLACK = Duration.ofSeconds(20);
    private static final long EXPIRING_LEASE = 1_000_001;
    private static final int LARGE_VALUES = 14;
    private static final int LARGE_VALUE_BYTES = 200 << 10;

    private final LockStep run;
    private int restarts;

    Episodes(LockStep run) {
        this.run = run;
    }

    void play(Step.Episode episode) {
        switch (episode) {
            case LEASE_EXPIRES -> leaseExpires();
            case QUIET -> quiet();
            case FRAGMENTS -> fragments();
            case SERVER_CHOSEN_LEASE -> serverChosenLease();
            case DISARM -> disarm();
            case RESTART -> restart();
        }
    }

    /** Leases may expire in any order, so only one of them has keys and changes the revision. */
    private void leaseExpires() {
        long[] ttls = {3, 0, -5, 1, Long.MIN_VALUE};
        long granted = System.nanoTime();
        for (int i = 0; i < ttls.length; i++) {
            run.call(Rpc.of(LeaseGrpc.getLeaseGrantMethod(), Requests.grant(EXPIRING_LEASE + i, ttls[i])));
        }
        for (String key : new String[] {"k3", "p/07", "mortal", "k1"}) {
            run.call(Rpc.of(
                    KVGrpc.getPutMethod(),
                    PutRequest.newBuilder()
                            .setKey(Keys.utf8(key))
                            .setLease(EXPIRING_LEASE)
                            .build()));
        }
        run.call(Rpc.of(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(EXPIRING_LEASE).build()));
        run.call(timeToLive(EXPIRING_LEASE));
        run.call(Rpc.of(LeaseGrpc.getLeaseTimeToLiveMethod(), Requests.timeToLive(EXPIRING_LEASE, true)));
        for (int i = 0; i < ttls.length; i++) {
            run.state().forgetLease(EXPIRING_LEASE + i);
            awaitExpiry(run.first(), EXPIRING_LEASE + i, granted, Math.max(2, ttls[i]));
            awaitExpiry(run.second(), EXPIRING_LEASE + i, granted, Math.max(2, ttls[i]));
        }
        run.call(Rpc.of(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()));
        run.call(Rpc.of(
                KVGrpc.getRangeMethod(),
                RangeRequest.newBuilder().setKey(Keys.utf8("mortal")).build()));
        run.mix().barrier(run.fence());
    }

    /** Waits until the lease expires, and fails if it expires early. */
    static void awaitExpiry(Side side, long lease, long grantedNanos, long ttlSeconds) {
        Rpc ttlRequest = timeToLive(lease);
        Eventually.await(
                EXPIRY_SLACK,
                () -> "%s expires lease %d with TTL %d s".formatted(side.name(), lease, ttlSeconds),
                () -> ttlRequest
                                .on(side.channel())
                                .join()
                                .message(LeaseTimeToLiveResponse.class)
                                .getTTL()
                        == -1);
        long lifetimeNanos = System.nanoTime() - grantedNanos;
        if (lifetimeNanos < Duration.ofSeconds(ttlSeconds).toNanos()) {
            throw new Difference("%s expired lease %d with TTL %d s after %s"
                    .formatted(side.name(), lease, ttlSeconds, Duration.ofNanos(lifetimeNanos)));
        }
    }

    static Rpc timeToLive(long lease) {
        return Rpc.of(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
    }

    private void quiet() {
        long revision = run.fence();
        run.mix().barrier(revision);
        run.mix().streams().stream()
                .filter(stream -> stream.awaitsPeriodicProgress(revision))
                .forEach(stream -> stream.awaitPeriodicProgress(revision));
    }

    private void fragments() {
        long from = run.state().revision() + 1;
        for (int i = 0; i < LARGE_VALUES; i++) {
            run.call(Rpc.of(
                    KVGrpc.getPutMethod(),
                    Requests.put(Keys.utf8("f/" + i), ByteString.copyFrom(new byte[LARGE_VALUE_BYTES]))));
        }
        StreamPair stream = new StreamPair(run.first(), run.second(), false);
        run.mix().streams().add(stream);
        for (boolean fragment : new boolean[] {true, false}) {
            stream.create(
                    WatchCreateRequest.newBuilder()
                            .setKey(Keys.utf8("f/"))
                            .setRangeEnd(Keys.utf8("f0"))
                            .setStartRevision(from)
                            .setFragment(fragment)
                            .build(),
                    run.state().compacted(),
                    run::fence);
        }
        run.mix().streams().remove(stream);
        stream.close(run.fence());
        run.call(Rpc.of(KVGrpc.getDeleteRangeMethod(), Requests.delete(Keys.utf8("f/"), Keys.utf8("f0"))));
    }

    /** The servers choose different IDs, so each ID is checked separately: it must be positive, new and usable. */
    private void serverChosenLease() {
        for (Side side : new Side[] {run.first(), run.second()}) {
            RpcResult granted = on(side, Rpc.of(LeaseGrpc.getLeaseGrantMethod(), Requests.grant(0, 600)));
            long id = granted.message(LeaseGrantResponse.class).getID();
            if (id <= 0 || run.state().leases().contains(id)) {
                throw new Difference("%s chose lease id %d".formatted(side.name(), id));
            }
            LeaseTimeToLiveResponse left = on(side, timeToLive(id)).message(LeaseTimeToLiveResponse.class);
            if (left.getGrantedTTL() != 600 || left.getTTL() > 600 || left.getTTL() < 590) {
                throw new Difference("%s: time to live of a new lease of 600 s is %s".formatted(side.name(), left));
            }
            on(
                    side,
                    Rpc.of(
                            LeaseGrpc.getLeaseRevokeMethod(),
                            LeaseRevokeRequest.newBuilder().setID(id).build()));
        }
        run.call(Rpc.of(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()));
    }

    /** Makes the call on one side only, and fails on an error. */
    static RpcResult on(Side side, Rpc rpc) {
        RpcResult result = rpc.on(side.channel()).join();
        if (!result.isOk()) {
            throw new Difference("%s refuses %s: %s".formatted(side.name(), rpc, result));
        }
        return result;
    }

    private void disarm() {
        RpcResult alarms = run.call(Rpc.of(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance()));
        for (AlarmMember alarm : alarms.message(AlarmResponse.class).getAlarmsList()) {
            run.call(Rpc.of(
                    MaintenanceGrpc.getAlarmMethod(),
                    Requests.alarm(AlarmRequest.AlarmAction.DEACTIVATE, alarm.getAlarm(), alarm.getMemberID())));
        }
        run.state().alarmsCleared();
    }

    private void restart() {
        disarm();
        run.mix().barrier(run.fence());
        run.mix().abandon();
        boolean forcibly = restarts++ % 2 == 0;
        long startNanos = System.nanoTime();
        run.first().restart(forcibly);
        run.second().restart(forcibly);
        run.state().restarted(Duration.ofNanos(System.nanoTime() - startNanos));
        run.call(Rpc.of(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()));
        run.call(Rpc.of(KVGrpc.getRangeMethod(), Requests.range(Keys.ZERO, Keys.ZERO)));
    }
}
