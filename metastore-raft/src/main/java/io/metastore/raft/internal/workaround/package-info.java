/**
 * Workarounds for jraft 1.4.1. Only this package may use reflection or jraft's NodeImpl. Internal: not part of the API.
 *
 * <p>{@code NodeInternals} and {@code ReplicatorInternals} look up all private members at startup, so a renamed member
 * fails the start instead of a later election. This project has not reported these problems upstream.
 *
 * <p>Review the lists below when you upgrade jraft. Each item names our classes, some of them in other packages, then
 * the code of jraft that they correct, and the guarding tests. The classes describe the symptoms. To see whether a
 * workaround is still needed, disable it and run its tests. The compiler cannot check the assumptions of
 * {@code AppliedStateSnapshotReader}, {@code FollowerReadIndexPolicy} and {@code LeaderAppender}, which repeats the
 * steps of NodeImpl.executeApplyingTasks and resumes idle replicators in jraft's place.
 *
 * <h2>Safety</h2>
 *
 * <ul>
 *   <li>{@code ReadIndexHeartbeats}: NodeImpl.ReadIndexHeartbeatResponseClosure.run ({@code ReadQuorumTest})
 *   <li>{@code PatchedNode}: NodeImpl.readLeader ({@code ReadQuorumTest})
 *   <li>{@code LeaderCheck}, {@code AppliedHint}, {@code ElectionLog}: LogManagerImpl.checkAndResolveConflict
 *       ({@code OldCopyTest})
 *   <li>{@code ReplicatorLog}: LogManagerImpl.getEntry ({@code ReplicatorLogTest})
 *   <li>{@code UnreadableEntry}: LogManagerImpl.getTermFromLogStorage ({@code FatalErrorTest})
 *   <li>{@code AppliedStateSnapshotReader}: SnapshotExecutorImpl.init, FSMCallerImpl.doSnapshotLoad
 *       ({@code AppliedStateSnapshotReaderTest}, {@code RaftGroupTest})
 *   <li>{@code SnapshotTaker}: SnapshotExecutorImpl.doSnapshot ({@code JraftWorkaroundsTest})
 *   <li>{@code MetaChecksum}, {@code SnapshotFiles}: LocalSnapshotMetaTable.loadFromFile ({@code SnapshotFilesTest})
 *   <li>{@code SnapshotFetch}, {@code RemoteSnapshot}: LocalSnapshotCopier.copyFile ({@code SnapshotInstallTest})
 *   <li>{@code ApplyLoop}: FSMCallerImpl.doCommitted ({@code PeerRequestsTest})
 * </ul>
 *
 * <h2>Liveness</h2>
 *
 * <ul>
 *   <li>{@code PatchedNode}: FSMCallerImpl.onLeaderStart, NodeImpl.handlePreVoteRequest, NodeImpl.initBallotBox,
 *       NodeImpl.stepDown, NodeImpl.getLastCommittedIndex, NodeImpl.init, NodeImpl.electSelf,
 *       NodeImpl.handleRequestVoteRequest, NodeImpl.handlePreVoteResponse ({@code RaftGroupTest},
 *       {@code MembershipChangeTest}, {@code PeerRequestsTest}, {@code SoleVoterTest}, {@code ConditionsIT})
 *   <li>{@code CompactedEntries}, {@code PatchedNode}: NodeImpl.handleAppendEntriesRequest
 *       ({@code CompactedFollowerTest})
 *   <li>{@code StalledReplicatorWatchdog}: Replicator.onAppendEntriesReturned ({@code SnapshotInstallTest})
 *   <li>{@code MissingReplicatorWatchdog}: NodeImpl.onLeaderStop ({@code RaftGroupTest})
 *   <li>{@code RequestProcessors}: FSMCallerImpl.doSnapshotLoad ({@code SnapshotInstallTest})
 *   <li>{@code PeerRequests}, {@code RequestProcessors}, {@code SerialExecutor}:
 *       AppendEntriesRequestProcessor.sendSequenceResponse ({@code PeerRequestsTest})
 *   <li>{@code InstallSnapshotBackoff}: Replicator.onInstallSnapshotReturned ({@code InstallSnapshotBackoffTest})
 *   <li>{@code MemberNodeOptions}, {@code PatchedNode}: NodeImpl.checkDeadNodes ({@code SlowFollowersTest})
 *   <li>{@code ElectionTiming}: NodeImpl.electSelf, NodeImpl.stepDown ({@code SlowFollowersTest}, {@code ConditionsIT})
 *   <li>{@code TransferTimeout}: NodeImpl.transferLeadershipTo ({@code TransferTimeoutTest})
 *   <li>{@code DiskStallWatchdog}: NodeImpl.handleStepDownTimeout ({@code RaftGroupTest})
 *   <li>{@code Reconfiguration}: ConfigurationEntry.isValid, NodeImpl.preVote ({@code MembershipTest},
 *       {@code MembershipChangeTest})
 *   <li>{@code TransportRpcClient}: AbstractClientService.connect ({@code TransportRpcClientTest})
 * </ul>
 *
 * <h2>Speed</h2>
 *
 * <ul>
 *   <li>{@code FollowerReadIndexPolicy}: NodeImpl.readLeader ({@code FollowerReadIndexPolicyTest})
 *   <li>{@code CommitIndexBroadcaster}: BallotBox.commitAt ({@code CommitIndexBroadcasterTest},
 *       {@code PeerRequestsTest})
 *   <li>{@code EntryBackpressure}: NodeImpl.handleAppendEntriesRequest ({@code RaftGroupTest})
 *   <li>{@code SnapshotRefresh}: Replicator.installSnapshot ({@code SnapshotInstallTest})
 *   <li>{@code PatchedNode}: Replicator.waitForCaughtUp ({@code JraftWorkaroundsTest})
 *   <li>{@code LeaderAppender}: NodeImpl.executeApplyingTasks, LogManagerImpl.wakeupAllWaiter ({@code RaftGroupTest})
 *   <li>{@code FastFailover}: NodeImpl.handleElectionTimeout ({@code FastFailoverTest})
 *   <li>{@code HeartbeatScheduler}: Replicator.startHeartbeatTimer ({@code JraftWorkaroundsTest})
 *   <li>{@code JraftGlobals}: ByteBufferCollector.expandAtMost ({@code JraftGlobalsTest})
 * </ul>
 *
 * <h2>Resources and embedding</h2>
 *
 * <ul>
 *   <li>{@code LogTruncator}: LogManagerImpl.setSnapshot ({@code LogTruncationTest})
 *   <li>{@code SnapshotReplacement}: SnapshotExecutorImpl.doSnapshot ({@code JraftWorkaroundsTest})
 *   <li>{@code SnapshotFetch}: SnapshotExecutorImpl.loadDownloadingSnapshot ({@code MaintenanceCostIT})
 *   <li>{@code JraftServices}: LocalSnapshotWriter.init ({@code JraftServicesTest})
 *   <li>{@code JraftGlobals}: the static initializers of its messages, the static initializers of its pools,
 *       ByteBufferCollector.recycle ({@code JraftGlobalsTest}, {@code RaftResourceLeakTest})
 *   <li>{@code RaftRetries}: Replicator.onHeartbeatReturned and others, NodeImpl.electSelf, NodeImpl.preVote
 *       ({@code MovedMemberIT}, {@code RaftRetryFilterTest})
 *   <li>{@code JraftSignal}: the static initializer of NodeImpl ({@code RaftResourceLeakTest})
 *   <li>{@code SharedThreads}: the static initializers of its pools (the Tomcat example)
 *   <li>{@code TransportRpcFactory}, {@code MemberNodeOptions}: RpcFactoryHelper.rpcFactory
 *       ({@code RaftResourceLeakTest})
 *   <li>{@code ProtobufMsgFactory}: the static initializer of its message factory ({@code ShadedJarIT})
 * </ul>
 */
@NullMarked
package io.metastore.raft.internal.workaround;

import org.jspecify.annotations.NullMarked;
