package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutResponse;
import java.util.SplittableRandom;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.ThreadParams;

/**
 * The per-thread client of a {@link Member}. JMH may create several instances for one thread, each with its own
 * counter.
 */
@State(Scope.Thread)
public class Client {
    private Channel channel;
    private KVGrpc.KVBlockingStub kv;
    private LeaseGrpc.LeaseBlockingStub leases;
    private MaintenanceGrpc.MaintenanceBlockingStub maintenance;
    private SplittableRandom random;
    private int thread;
    private long count;

    @Setup(Level.Trial)
    public void connect(Member member, ThreadParams threads) {
        thread = threads.getThreadIndex();
        channel = member.channel(thread);
        kv = KVGrpc.newBlockingStub(channel);
        leases = LeaseGrpc.newBlockingStub(channel);
        maintenance = MaintenanceGrpc.newBlockingStub(channel);
        random = new SplittableRandom(thread);
    }

    Channel channel() {
        return channel;
    }

    KVGrpc.KVBlockingStub kv() {
        return kv;
    }

    LeaseGrpc.LeaseBlockingStub leases() {
        return leases;
    }

    MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
        return maintenance;
    }

    PutResponse put(ByteString key, ByteString value) {
        return kv.put(Requests.put(key, value));
    }

    /** Performs a linearizable read. */
    Object get(ByteString key) {
        return kv.range(Requests.get(key));
    }

    Object delete(ByteString key) {
        return kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
    }

    /** Returns the next sequence number, starting at 0. */
    long next() {
        return count++;
    }

    int random(int bound) {
        return random.nextInt(bound);
    }

    /** Returns an unused key. Clients of the same thread must use different prefixes. */
    ByteString newKey(String prefix) {
        return ownKey(prefix, next());
    }

    /** A key that no other thread uses. */
    ByteString ownKey(String prefix, long number) {
        return Requests.key(prefix + thread + "/", number);
    }
}
