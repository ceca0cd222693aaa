package io.metastore.server.replication;

import io.metastore.storage.state.Outcome;

/** Receives a command's outcome. Exactly one method is called, once, on the {@link LoopContext} of the submitter. */
public interface OutcomeListener {
    /** The command is committed and applied locally. */
    void applied(Outcome outcome);

    /** No outcome is available; the kind of failure says whether the command can still take effect. */
    void failed(Throwable cause);
}
