/**
 * etcd's JSON gateway: every method with a {@code google.api.http} annotation, called over HTTP (etcd: server/embed/serve.go
 * with grpc-gateway's runtime).
 *
 * <p>{@code JsonScanner} and {@code JsonTokens} parse bytes in place. With Gson's {@code JsonReader}, which copies each
 * value into a string, a put of 4 KiB or 1 MiB takes 1.9 times the CPU time and allocates about 2.5 times as much.
 */
@NullMarked
package io.metastore.server.internal.services.gateway;

import org.jspecify.annotations.NullMarked;
