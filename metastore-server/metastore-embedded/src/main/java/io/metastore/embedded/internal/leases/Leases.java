package io.metastore.embedded.internal.leases;

import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.internal.remote.Invoker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The leases of one login, which share a stream for their renewals and a timeout for their revocations. Thread-safe. */
public final class Leases {
    final LeaseRenewer renewer;
    final Revocations revocations;

    public Leases(ClientRuntime runtime, Invoker streams) {
        this.renewer = new LeaseRenewer(runtime, streams, System::nanoTime);
        this.revocations = new Revocations(runtime.timer());
    }

    public CompletableFuture<GrantedLease> grant(Rpc rpc, Duration ttl) {
        return GrantedLease.grant(rpc, this, ttl);
    }
}
