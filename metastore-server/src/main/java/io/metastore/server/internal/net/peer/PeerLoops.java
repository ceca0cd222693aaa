package io.metastore.server.internal.net.peer;

import java.util.ArrayList;
import java.util.List;

/**
 * Assigns event loops to peer connections. Thread-safe.
 *
 * <p>On a small machine all connections share one loop, so that a message can trigger the next without a hand-off. On a large one that
 * thread would limit the leader's throughput, so each outbound link gets another loop. Inbound connections stay on the shared one.
 */
final class PeerLoops implements AutoCloseable {
    /** The client loops, the apply thread, the log and the storage engine need cores first. */
    private static final int CORES_PER_LOOP = 4;

    private static final int MIN_LINK_LOOPS = 2;

    private final String threadPrefix;
    private final int maxLinkLoops;
    private final PeerLoop shared;

    // Guarded by this.
    private final List<PeerLoop> linkLoops = new ArrayList<>();
    private int assigned;
    private boolean closed;

    /** A member without a peer port uses its loop only for Raft, and loads no native library, about which the JVM would warn. */
    PeerLoops(String threadPrefix, int cores, boolean listens) {
        this.threadPrefix = threadPrefix;
        this.maxLinkLoops = cores / CORES_PER_LOOP;
        this.shared = new PeerLoop(threadPrefix, "peer-io", listens);
    }

    PeerLoop shared() {
        return shared;
    }

    /** The loop for a new link. Links share loops in turn once there are more peers than loops. */
    synchronized PeerLoop forLink() {
        if (closed || maxLinkLoops < MIN_LINK_LOOPS) {
            return shared;
        }
        int index = assigned++ % maxLinkLoops;
        if (index == linkLoops.size()) {
            linkLoops.add(new PeerLoop(threadPrefix, "peer-out" + index, true));
        }
        return linkLoops.get(index);
    }

    /** Whether the caller runs on any of the loops, and so must not block. */
    synchronized boolean isCurrent() {
        return shared.events().inEventLoop()
                || linkLoops.stream().anyMatch(loop -> loop.events().inEventLoop());
    }

    @Override
    public void close() {
        List<PeerLoop> open;
        synchronized (this) {
            closed = true;
            open = List.copyOf(linkLoops);
        }
        open.forEach(PeerLoop::close);
        shared.close();
    }
}
