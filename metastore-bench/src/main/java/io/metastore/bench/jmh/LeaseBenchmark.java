package io.metastore.bench.jmh;

import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.bench.client.Requests;
import org.openjdk.jmh.annotations.Benchmark;

/** Benchmarks the Lease service. */
public class LeaseBenchmark extends Measured {
    private static final LeaseGrantRequest GRANT =
            LeaseGrantRequest.newBuilder().setTTL(60).build();

    /** Three calls: a grant, a put under the lease, and its revocation. */
    @Benchmark
    public Object cycle(Client client) {
        long id = client.leases.leaseGrant(GRANT).getID();
        PutRequest put = Requests.put(client.newKey(), VALUE);
        client.kv.put(put.toBuilder().setLease(id).build());
        return client.leases.leaseRevoke(
                LeaseRevokeRequest.newBuilder().setID(id).build());
    }
}
