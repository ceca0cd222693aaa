/** The {@code production} command: three members with mutual TLS, measured through etcd's Go client. */
@NullMarked
package io.metastore.bench.production;

import org.jspecify.annotations.NullMarked;
