/** Parses and compares durations and URLs by etcd's rules. */
@NullMarked
package io.metastore.server.config.value;

import org.jspecify.annotations.NullMarked;
