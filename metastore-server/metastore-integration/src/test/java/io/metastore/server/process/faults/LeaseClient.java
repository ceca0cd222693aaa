package io.metastore.server.process.faults;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.LoadClient;
import io.metastore.server.process.Requests;
import io.metastore.server.process.history.LeaseUse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Uses one lease at a time on its own thread: attaches one or two keys, keeps the lease alive through any member for a
 * while, and then revokes it or lets it expire.
 */
final class LeaseClient implements Runnable {

    private static final long IDS_PER_CLIENT = 1_000_000;
    private static final long DEADLINE_SECONDS = 2;

    private final int client;
    private final Random random;
    private final List<Channel> channels;
    private final LoadClient puts;
    private final List<LeaseUse> leases = new ArrayList<>();
    private volatile boolean stopped;

    LeaseClient(int client, long seed, List<Channel> channels, LoadClient puts) {
        this.client = client;
        this.random = new Random(seed);
        this.channels = channels;
        this.puts = puts;
    }

    void stop() {
        stopped = true;
    }

    /** Call this only after the client's thread has exited. */
    List<LeaseUse> leases() {
        return leases;
    }

    @Override
    public void run() {
        for (long number = 1; !stopped; number++) {
            useLease(client * IDS_PER_CLIENT + IDS_PER_CLIENT + number);
            sleep(Duration.ofMillis(50));
        }
    }

    private void useLease(long id) {
        List<Long> confirmed = new ArrayList<>();
        long ttl = 0;
        long sent = System.nanoTime();
        try {
            LeaseGrantResponse granted = lease().leaseGrant(Requests.grant(id, 2 + random.nextInt(2)));
            ttl = granted.getTTL();
            confirmed.add(sent);
        } catch (StatusRuntimeException noResponse) {
            // The lease may exist without keys, and must still expire.
            leases.add(new LeaseUse(id, 0, List.of(), Long.MAX_VALUE));
            return;
        }
        int keys = 1 + random.nextInt(2);
        for (int i = 0; i < keys; i++) {
            puts.call(
                    "lease%d-%d".formatted(id, i),
                    Requests.put("lease/%d/%d".formatted(id, i), "lease%d-%d.0".formatted(id, i), id));
        }
        for (int i = random.nextInt(5); i > 0 && !stopped; i--) {
            sleep(Duration.ofMillis(300 + random.nextInt(1_000)));
            sent = System.nanoTime();
            if (keptAlive(id)) {
                confirmed.add(sent);
            }
        }
        long revoked = Long.MAX_VALUE;
        if (random.nextInt(3) == 0) {
            revoked = System.nanoTime();
            revoke(id);
        }
        leases.add(new LeaseUse(id, ttl, confirmed, revoked));
    }

    private boolean keptAlive(long id) {
        try {
            var stream = ClientCalls.blockingBidiStreamingCall(
                    anyChannel(),
                    LeaseGrpc.getLeaseKeepAliveMethod(),
                    CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS));
            stream.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
            LeaseKeepAliveResponse response = stream.read();
            stream.cancel("only one response is needed", null);
            return response != null && response.getTTL() > 0;
        } catch (StatusRuntimeException | StatusException noResponse) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void revoke(long id) {
        try {
            lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
        } catch (StatusRuntimeException noResponse) {
            // The lease then expires instead.
        }
    }

    private LeaseGrpc.LeaseBlockingStub lease() {
        return LeaseGrpc.newBlockingStub(anyChannel()).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    private Channel anyChannel() {
        return channels.get(random.nextInt(channels.size()));
    }

    /** Sleeps to use up part of the lease's TTL. */
    private void sleep(Duration time) {
        Eventually.holds(time, () -> stopped);
    }
}
