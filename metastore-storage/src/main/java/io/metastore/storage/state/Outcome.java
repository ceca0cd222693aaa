package io.metastore.storage.state;

import io.metastore.api.EtcdError;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.ResponseTooLargeException;

/**
 * The result of applying a command. Rejections are deterministic too: every member rejects the same
 * commands.
 */
public sealed interface Outcome {

    /**
     * Returns the response.
     * @throws io.metastore.api.EtcdException if the command was rejected
     * @throws ResponseTooLargeException if it took effect but its response is too large
     */
    Applied orThrow();

    /**
     * The command took effect.
     * @param revision the store's revision after the command, for the response header
     * @param body the response without its header
     */
    record Applied(long revision, ResponseBody body) implements Outcome {
        @Override
        public Applied orThrow() {
            return this;
        }
    }

    /**
     * The command took effect as on every member, but this one has no memory for the response.
     * @param writtenRevision the revision of its changes, or 0 if it changed no key
     */
    record Unanswered(ResponseTooLargeException why, long writtenRevision) implements Outcome {
        @Override
        public Applied orThrow() {
            throw why;
        }
    }

    /** The command changed nothing. */
    record Rejected(EtcdError error) implements Outcome {
        @Override
        public Applied orThrow() {
            throw error.exception();
        }
    }
}
