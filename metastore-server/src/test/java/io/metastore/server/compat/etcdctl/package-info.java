/** Checks that the real etcdctl prints the same output for etcd and MetaStore. */
@NullMarked
package io.metastore.server.compat.etcdctl;

import org.jspecify.annotations.NullMarked;
