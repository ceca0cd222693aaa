/**
 * A member that runs Raft. Read {@code RunningMachine} first: it decides with {@code StopRules} when to exit or refuse writes,
 * and {@code RunningDriver} acts. {@code ClusterPeers} keeps the peer network in sync with the member list.
 */
@NullMarked
package io.metastore.server.internal.member.running;

import org.jspecify.annotations.NullMarked;
