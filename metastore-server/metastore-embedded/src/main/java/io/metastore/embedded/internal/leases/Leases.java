package io.metastore.embedded.internal.leases;

import io.metastore.api.Reserved;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.internal.remote.Invoker;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The leases of one login, which share a stream for their renewals and a timeout for their revocations. Thread-safe. */
public final class Leases {
    /** Clients that start together must not choose the same IDs, as they could with a seed from the clock. */
    private static final SecureRandom IDS = new SecureRandom();

    final LeaseRenewer renewer;
    final Revocations revocations;

    public Leases(ClientRuntime runtime, Invoker streams) {
        this.renewer = new LeaseRenewer(runtime, streams, System::nanoTime);
        this.revocations = new Revocations(runtime.timer());
    }

    public CompletableFuture<GrantedLease> grant(Rpc rpc, Duration ttl) {
        return GrantedLease.grant(rpc, this, ttl, IDS.nextLong(1, Long.MAX_VALUE));
    }

    /** Grants a lease for the library's own small records, which MetaStore accepts in a full store too. */
    public CompletableFuture<GrantedLease> grantReserved(Rpc rpc, Duration ttl) {
        return GrantedLease.grant(rpc, this, ttl, Reserved.newLeaseId(IDS));
    }
}
