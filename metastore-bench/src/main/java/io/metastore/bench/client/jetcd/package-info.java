/** jetcd, etcd's client library for Java, as a program uses it that waits for each answer. */
@NullMarked
package io.metastore.bench.client.jetcd;

import org.jspecify.annotations.NullMarked;
