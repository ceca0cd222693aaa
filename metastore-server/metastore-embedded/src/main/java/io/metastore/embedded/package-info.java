/** Runs an etcd v3 member inside an application. Start with {@link io.metastore.embedded.MetaStore}. */
@NullMarked
package io.metastore.embedded;

import org.jspecify.annotations.NullMarked;
