/** The errors and watch cancel reasons of the etcd protocol. */
@NullMarked
package io.metastore.api;

import org.jspecify.annotations.NullMarked;
