package io.metastore.raft;

import io.metastore.raft.log.LogObserver;

/** Receives Raft events and durations on the thread that produced them. Must not block. */
public interface RaftObserver extends LogObserver {
    RaftObserver NONE = new RaftObserver() {
        @Override
        public void written(long bytes, long nanos) {}

        @Override
        public void synced(long nanos) {}

        @Override
        public void snapshotSynced(long nanos) {}

        @Override
        public void snapshotSaved(long nanos) {}

        @Override
        public void snapshotSending(long member) {}

        @Override
        public void snapshotSent(long member, boolean success, long nanos) {}

        @Override
        public void snapshotReceiving(long member) {}

        @Override
        public void snapshotReceived(long member, boolean success, long nanos) {}

        @Override
        public void heartbeatLate(long member) {}
    };

    /** The files of a snapshot were fsynced. */
    void snapshotSynced(long nanos);

    /** A snapshot of this member is complete. */
    void snapshotSaved(long nanos);

    /** An InstallSnapshot request was sent to a follower. */
    void snapshotSending(long member);

    /** The InstallSnapshot request completed or failed. */
    void snapshotSent(long member, boolean success, long nanos);

    /** This member begins to fetch the leader's snapshot. */
    void snapshotReceiving(long member);

    /** This member loaded the leader's snapshot or aborted the attempt. */
    void snapshotReceived(long member, boolean success, long nanos);

    /** The leader sent a heartbeat more than one interval late. */
    void heartbeatLate(long member);
}
