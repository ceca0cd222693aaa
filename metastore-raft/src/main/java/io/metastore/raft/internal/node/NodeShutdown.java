package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.NodeManager;
import io.metastore.raft.RaftException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stops a node: fails the pending reads, and then closes jraft, the transport, the threads and the files. */
public final class NodeShutdown {

    private static final Logger log = LoggerFactory.getLogger(NodeShutdown.class);

    private static final long CLOSE_SECONDS = 30;

    private NodeShutdown() {}

    /** Stops the node and waits for its threads, with a timeout. Does nothing if the node is already closing. */
    public static void stop(NodeComponents parts) {
        if (!parts.nodeStatus.beginClosing()) {
            return;
        }
        parts.fatal.closing();
        parts.reads.close();
        parts.nodeStatus.stepDown();
        parts.ready.completeExceptionally(
                new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped"));
        shutdownNode(parts);
        closeQuietly("transport", parts.listening);
        parts.peerRequests.close();
        parts.threads.close();
        parts.appliedMark.flush();
        parts.electionLog.flush();
        parts.voteGuard.flush();
        parts.files.close();
    }

    private static void shutdownNode(NodeComponents parts) {
        CountDownLatch down = new CountDownLatch(1);
        parts.node.shutdown(status -> down.countDown());
        try {
            if (!down.await(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                log.error("raft did not stop in {} s", CLOSE_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        NodeManager.getInstance().removeAddress(parts.self.getEndpoint());
    }

    /** Returns whether the resource is now closed. */
    static boolean closeQuietly(String resourceName, @Nullable AutoCloseable closeable) {
        if (closeable == null) {
            return true;
        }
        try {
            closeable.close();
            return true;
        } catch (Exception e) {
            log.warn("cannot close {}", resourceName, e);
            return false;
        }
    }
}
