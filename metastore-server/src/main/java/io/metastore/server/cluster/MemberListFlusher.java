package io.metastore.server.cluster;

import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the member list brought to disk soon after it has changed. A member that was killed applies the end of its log when there
 * is a leader again, but has to know before who has served: one of them may have lost its data, and must not come back as if it
 * were new. Its state is the maintenance thread's.
 *
 * <p>It waits while the disk is nearly full: an engine that could not finish a flush takes no more writes, which ends the
 * member.
 */
public final class MemberListFlusher {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(MemberListFlusher.class);

    private final MemberStore members;
    private final BooleanSupplier hasRoom;
    private final Runnable flush;
    private final Executor executor;
    private List<Member> durable;

    /**
     * Takes what the store holds now for durable.
     *
     * @param hasRoom whether the disk has room for a flush, at this moment
     * @param flush brings to disk what is applied
     * @param executor may wait for the disk
     */
    public MemberListFlusher(MemberStore members, BooleanSupplier hasRoom, Runnable flush, Executor executor) {
        this.members = members;
        this.hasRoom = hasRoom;
        this.flush = flush;
        this.executor = executor;
        this.durable = members.members();
    }

    /** Looks whether the list has changed. Called again and again. */
    public void follow() {
        List<Member> now = members.members();
        if (now.size() < 2 || now.equals(durable)) {
            return; // who is alone is asked by nobody
        }
        if (!hasRoom.getAsBoolean()) {
            return;
        }
        try {
            executor.execute(this::flushOnce);
            durable = now;
        } catch (RejectedExecutionException full) {
            LOG.debug("the member list has to wait for its way to the disk", full);
        }
    }

    /** What fails here fails again where it matters. */
    private void flushOnce() {
        try {
            flush.run();
        } catch (RuntimeException failure) {
            LOG.warn("the member list is not on disk yet reason={}", String.valueOf(failure.getMessage()));
        }
    }
}
