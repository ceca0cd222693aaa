package io.metastore.storage.watch;

import java.util.concurrent.Executor;

/**
 * The transport side of a watch stream. All methods except {@link #lane()} are called on its lane
 * and must not block.
 */
public interface WatchSubscriber {

    /**
     * The serial executor on which all work of the stream runs: the event loop of its connection.
     * Streams that return the same executor share the per-batch work.
     */
    Executor lane();

    /**
     * Whether more can be written without buffering. Call {@link StreamWatches#drain()} when this
     * becomes true.
     */
    boolean isReady();

    /**
     * Called only while {@link #isReady()}. The response may be buffered until {@link #flush()},
     * which follows immediately.
     */
    void write(WatchReply reply);

    /**
     * Sends any buffered responses.
     */
    void flush();
}
