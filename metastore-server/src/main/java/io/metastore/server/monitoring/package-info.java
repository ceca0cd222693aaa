/** Binds the components of a member to etcd's metric names. */
@NullMarked
package io.metastore.server.monitoring;

import org.jspecify.annotations.NullMarked;
