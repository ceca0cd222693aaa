/** Compatibility tests with jetcd, etcd's Java client. */
@NullMarked
package io.metastore.server.compat.jetcd;

import org.jspecify.annotations.NullMarked;
