/**
 * The client side of the etcd API: connections, TLS, failover, logins and retries. It depends on no server code, so both the
 * server and the remote client of metastore-embedded can use it. Not API: it can change in any release.
 */
@NullMarked
package io.metastore.internal.remote;

import org.jspecify.annotations.NullMarked;
