package io.metastore.server.compat.differential;

import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.server.process.Requests;
import java.util.Random;

/** Chooses the next step. The same seed and responses produce the same steps. */
final class Generator {

    /** Limits the steps for which an alarm stays active, because it rejects most writes. */
    private static final int ALARM_STEPS = 40;

    private static final int LEASE_IDS = 40;
    private static final long LARGEST_TTL = 9_000_000_000L;

    private final Random random;
    private final KvGenerator kv;
    private final TxnGenerator txn;
    private final WatchGenerator watches;
    private final MaintenanceGenerator maintenance;
    private int alarmStepsLeft;

    Generator(long seed) {
        this.random = new Random(seed);
        Keys keys = new Keys(random);
        this.kv = new KvGenerator(random, keys);
        this.txn = new TxnGenerator(random, keys, kv);
        this.watches = new WatchGenerator(random, keys);
        this.maintenance = new MaintenanceGenerator(random, kv);
    }

    Step next(InferredState state, WatchMix mix) {
        if (state.alarmed() && --alarmStepsLeft <= 0) {
            return new Step.Play(Step.Episode.DISARM);
        }
        if (random.nextInt(400) == 0) {
            return new Step.Http(random.nextBoolean() ? "/health" : "/version");
        }
        // Skip watch steps during an alarm, which rejects most writes.
        Step watch = state.alarmed() ? null : watches.next(state, mix);
        return watch != null ? watch : new Step.Call(request(state));
    }

    /** Chooses an infrequent scenario. Most consist of several calls. */
    Step rareStep() {
        return switch (random.nextInt(8)) {
            case 0 -> new Step.Play(Step.Episode.FRAGMENTS);
            case 1 -> new Step.Play(Step.Episode.QUIET);
            case 2, 3 -> new Step.Play(Step.Episode.LEASE_EXPIRES);
            case 4 -> new Step.Play(Step.Episode.SERVER_CHOSEN_LEASE);
            case 5 -> new Step.Call(kv.tooLarge());
            case 6 -> call(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
            default -> raiseAlarm();
        };
    }

    private Rpc request(InferredState state) {
        Rpc rpc = plainRequest(state);
        int choice = random.nextInt(60);
        if (choice == 0) {
            return rpc.withMetadata("hasleader", "true");
        }
        return choice == 1 ? rpc.withMetadata("client-api-version", "3.7") : rpc;
    }

    private Rpc plainRequest(InferredState state) {
        int choice = random.nextInt(1000);
        if (choice < 260) {
            return Rpc.of(KVGrpc.getPutMethod(), kv.put(state));
        }
        if (choice < 350) {
            return Rpc.of(KVGrpc.getDeleteRangeMethod(), kv.delete());
        }
        if (choice < 570) {
            return Rpc.of(KVGrpc.getRangeMethod(), kv.range(state));
        }
        if (choice < 630) {
            return Rpc.of(KVGrpc.getRangeStreamMethod(), kv.stream(state));
        }
        if (choice < 850) {
            return Rpc.of(KVGrpc.getTxnMethod(), txn.next(state));
        }
        if (choice < 853) {
            return Rpc.of(KVGrpc.getTxnMethod(), txn.bulk());
        }
        if (choice < 857) {
            return Rpc.of(KVGrpc.getCompactMethod(), kv.compact(state));
        }
        return choice < 945 ? lease(state) : maintenance.next(state);
    }

    private Rpc lease(InferredState state) {
        int choice = random.nextInt(100);
        if (choice < 35) {
            return Rpc.of(LeaseGrpc.getLeaseGrantMethod(), grant());
        }
        if (choice < 50) {
            return Rpc.of(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(kv.lease(state)).build());
        }
        if (choice < 70) {
            LeaseKeepAliveRequest[] requests = new LeaseKeepAliveRequest[random.nextInt(4)];
            for (int i = 0; i < requests.length; i++) {
                requests[i] = LeaseKeepAliveRequest.newBuilder()
                        .setID(kv.lease(state))
                        .build();
            }
            return Rpc.of(LeaseGrpc.getLeaseKeepAliveMethod(), requests);
        }
        if (choice < 90) {
            return Rpc.of(
                    LeaseGrpc.getLeaseTimeToLiveMethod(), Requests.timeToLive(kv.lease(state), random.nextBoolean()));
        }
        return Rpc.of(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
    }

    /** Returns a grant for a lease that outlasts the run. {@link Episodes} covers expiry. */
    private LeaseGrantRequest grant() {
        long id = random.nextInt(20) == 0 ? random.nextLong() : 1 + random.nextInt(LEASE_IDS);
        long ttl = switch (random.nextInt(12)) {
            case 0 -> LARGEST_TTL;
            case 1 -> LARGEST_TTL + 1 + random.nextInt(5);
            case 2 -> Long.MAX_VALUE;
            default -> 20_000 + random.nextInt(1_000_000);
        };
        return Requests.grant(id, ttl);
    }

    private Step raiseAlarm() {
        alarmStepsLeft = ALARM_STEPS;
        return call(MaintenanceGrpc.getAlarmMethod(), maintenance.alarm(AlarmAction.ACTIVATE));
    }

    private static Step call(io.grpc.MethodDescriptor<?, ?> method, com.google.protobuf.Message request) {
        return new Step.Call(Rpc.of(method, request));
    }
}
