/** The stock client: jetcd, and plain grpc-java for RangeStream, which jetcd lacks. */
@NullMarked
package io.metastore.bench.client.jetcd;

import org.jspecify.annotations.NullMarked;
