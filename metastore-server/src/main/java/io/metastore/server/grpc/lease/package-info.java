/** The Lease service and its keep-alive streams. */
@NullMarked
package io.metastore.server.grpc.lease;

import org.jspecify.annotations.NullMarked;
