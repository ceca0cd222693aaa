/** Compatibility tests, which run the same requests, commands and programs against etcd and MetaStore. */
@NullMarked
package io.metastore.server.compat;

import org.jspecify.annotations.NullMarked;
