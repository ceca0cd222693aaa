/**
 * Connection limits, buffering and protocol detection (TLS, gRPC, HTTP) for client and peer ports.
 *
 * <p>One port or Unix socket serves gRPC and HTTP, with or without TLS:
 *
 * <ol>
 *   <li>{@code AddressLimit} and {@code ConnectionLimit} admit the connection.
 *   <li>{@code ProtocolDetector} detects TLS, HTTP/2 or HTTP/1.1, which goes to {@code HttpEndpoint}.
 *   <li>For HTTP/2, {@code GrpcNegotiation} installs gRPC's handlers, and {@code CallAdmission} limits their memory.
 *       {@code StreamRouter} passes the requests that are not gRPC to {@code HttpEndpoint}.
 * </ol>
 *
 * <p>Timeouts keep a slow or dead client from holding a connection. It has 10 s each for its first bytes, its wait for
 * a turn to handshake, and the handshake, and 30 s for each 64 KiB of an HTTP request. Pings detect a dead gRPC client
 * within a minute, and TCP keepalive a dead HTTP/1.1 client in about five minutes.
 */
@NullMarked
package io.metastore.server.internal.net.transport;

import org.jspecify.annotations.NullMarked;
