package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.bench.client.Requests;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.ThreadParams;

/** One thread's blocking stubs. */
@State(Scope.Thread)
public class Client {
    KVGrpc.KVBlockingStub kv;
    LeaseGrpc.LeaseBlockingStub leases;

    private String ownPrefix;
    private long count;

    @Setup(Level.Trial)
    public void connect(Server server, ThreadParams threads) {
        ownPrefix = "bench/thread-" + threads.getThreadIndex() + "/";
        kv = KVGrpc.newBlockingStub(server.channel());
        leases = LeaseGrpc.newBlockingStub(server.channel());
    }

    PutResponse put(ByteString key, ByteString value) {
        return kv.put(Requests.put(key, value));
    }

    /** Performs a linearizable read of a key that must exist. */
    RangeResponse get(ByteString key) {
        RangeResponse response = kv.range(Requests.get(key));
        require(response.getKvsCount() == 1, "a get found no key");
        return response;
    }

    /** Returns the next sequence number, starting at 0. */
    long next() {
        return count++;
    }

    ByteString newKey() {
        return ownKey(next());
    }

    /** Returns a key that no other thread uses. */
    ByteString ownKey(long number) {
        return Requests.key(ownPrefix, number);
    }

    /** A benchmark that has no effect would measure another operation. */
    static void require(boolean condition, String failure) {
        if (!condition) {
            throw new IllegalStateException(failure);
        }
    }
}
