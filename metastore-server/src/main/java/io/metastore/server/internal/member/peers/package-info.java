/**
 * The peer port and its credentials. Read {@code SecretKeeper} first, which decides when the peer secret is required. {@code
 * ClusterKeyFile} stores the cluster key, and {@code PollLoop} serves the port until a server runs as a member.
 */
@NullMarked
package io.metastore.server.internal.member.peers;

import org.jspecify.annotations.NullMarked;
