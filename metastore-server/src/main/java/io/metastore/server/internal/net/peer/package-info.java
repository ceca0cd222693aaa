/**
 * The peer transport: length-prefixed frames on the peer port, with gRPC as a fallback.
 *
 * <p>{@code Preface} selects the protocol, and the log line {@code peer became active} shows it. Requests on a stream
 * arrive in order, and responses in any order. Requests are bounded in number, bytes and time. A checksum mismatch
 * closes the stream.
 *
 * <p>The event loop appends small entries and responds to heartbeats and ReadIndex requests itself if jraft's node lock
 * is free, and otherwise hands them to a pool. A handler that blocks the loop delays all peer traffic of its member.
 */
@NullMarked
package io.metastore.server.internal.net.peer;

import org.jspecify.annotations.NullMarked;
