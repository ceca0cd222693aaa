/** The KV service: Range, RangeStream, Put, DeleteRange, Txn and Compact. */
@NullMarked
package io.metastore.server.grpc.kv;

import org.jspecify.annotations.NullMarked;
