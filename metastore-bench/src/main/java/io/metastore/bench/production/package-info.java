/** The commands that measure clusters with mutual TLS through etcd's Go client. */
@NullMarked
package io.metastore.bench.production;

import org.jspecify.annotations.NullMarked;
