/** A minimal gRPC transport over HTTP/2, on one Netty event loop. */
@NullMarked
package io.metastore.bench.client.http2;

import org.jspecify.annotations.NullMarked;
