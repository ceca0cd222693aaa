package io.metastore.raft;

import java.io.IOException;

/** The part of a snapshot that does not block apply. Runs once, on the snapshot thread. */
@FunctionalInterface
public interface SnapshotWork {

    SnapshotWork NONE = () -> {};

    void finish() throws IOException;
}
