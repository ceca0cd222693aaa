/** Follows an etcd or MetaStore cluster through its client API, verifies the copy, and takes over from it. */
@NullMarked
package io.metastore.server.standby;

import org.jspecify.annotations.NullMarked;
