/** The calls of the workloads, through grpc-java's stubs and through jetcd. */
@NullMarked
package io.metastore.bench.client;

import org.jspecify.annotations.NullMarked;
