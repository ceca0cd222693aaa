/** Binds the components of a member to etcd's metric names. */
@NullMarked
package io.metastore.server.metrics.binder;

import org.jspecify.annotations.NullMarked;
