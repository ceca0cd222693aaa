package io.metastore.bench.workload;

import io.metastore.bench.client.jetcd.CallException;
import io.metastore.bench.client.jetcd.JetcdClient;

/** A call as a program makes it that uses a client library and waits for the answer. */
@FunctionalInterface
interface LibraryCall {
    Reply make(JetcdClient client) throws CallException, InterruptedException;
}
