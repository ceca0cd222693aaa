/**
 * Connections to clients and peers. This layer moves bytes and frames, and knows no etcd service.
 *
 * <ul>
 *   <li>{@code admission}: the limits on calls and on their memory. Start at {@code Admission}.
 *   <li>{@code dns}: SRV and reverse lookups.
 *   <li>{@code peer}: the transport between members. Start at {@code PeerNetwork}.
 *   <li>{@code tls}: certificates, their reloading and their checks. Start at {@code ServerTls}.
 *   <li>{@code transport}: accepted connections and protocol detection. Start at {@code ProtocolDetector}.
 * </ul>
 *
 * <p>These classes rely on behaviour that gRPC, Netty or protobuf do not promise, and each says which. Review them when
 * you upgrade those libraries. To see whether a workaround is still needed, disable it and run its test.
 *
 * <ul>
 *   <li>{@code GrpcNegotiation}, {@code PeerNegotiation} ({@code ClientTlsTest})
 *   <li>{@code StreamRouter}, {@code PingAllowance}, {@code ResetLimit}, {@code RetryableClose},
 *       {@code ClosedStreamWrites} ({@code Http2ClientsTest})
 *   <li>{@code StreamAdmission} ({@code AdmissionTest})
 *   <li>{@code MessageFrames} ({@code MessageFramesTest})
 *   <li>{@code ResponseBatch}, {@code ConnectionBuffers} ({@code ResponseBatchTest})
 *   <li>{@code OneRequestAtATime} ({@code HttpEndpointTest})
 *   <li>{@code SocketMeter} ({@code ClientLoadIT})
 *   <li>{@code ClientVersionHeader}, which uses gRPC's internal metadata API (no test)
 *   <li>{@code CallException}, which matches the text of gRPC's status for a response without a content type
 *       ({@code StoppingEtcdTest})
 *   <li>{@code Request}, which matches the text of protobuf's exception for excessive nesting ({@code BadInputTest})
 *   <li>In the shaded jar: {@code Loggers}, {@code JulLogger} ({@code ShadedJarIT}); {@code SharedResourceHolder},
 *       {@code JfrEventRegistration} (the Tomcat example); {@code NettyFinalizers} (no test)
 * </ul>
 */
@NullMarked
package io.metastore.server.internal.net;

import org.jspecify.annotations.NullMarked;
