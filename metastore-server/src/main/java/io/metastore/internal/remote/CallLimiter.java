package io.metastore.internal.remote;

import io.metastore.internal.remote.CallException.Stage;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the unary calls in flight, so that a burst neither overloads the member nor takes the HTTP/2 streams that probes,
 * watches and renewals need. Further calls wait in order of arrival until their timeout. Thread-safe.
 *
 * <p>Without a quorum, calls that wait for a leader take all slots. Calls that need no leader have a few more of their own.
 */
public final class CallLimiter {
    /** Half of the open calls that a member with 256 MiB allows one address. */
    private static final int MAX_CALLS = 512;

    private static final int RESERVED_STREAMS = 16;
    private static final int LEADERLESS_SLOTS = 4;
    private static final long MAX_BYTES = 4 << 20;
    private static final long MAX_WAITING_BYTES = Runtime.getRuntime().maxMemory() / 2;

    // Guarded by this.
    private final Set<UnaryCall<?, ?>> urgent = new LinkedHashSet<>();
    private final Set<UnaryCall<?, ?>> ordinary = new LinkedHashSet<>();
    /** The waiting calls that need no leader. They are in one of the other queues too. */
    private final Set<UnaryCall<?, ?>> leaderless = new LinkedHashSet<>();

    private final Set<UnaryCall<?, ?>> inLeaderlessSlots = new HashSet<>();
    private int maxCalls = SocketMeter.USUAL_MAX_STREAMS - RESERVED_STREAMS;
    private int maxStreams = SocketMeter.USUAL_MAX_STREAMS;
    private int lastingStreams;
    private int calls;
    private long bytes;
    private long waitingBytes;
    private boolean admitting;

    CallLimiter() {}

    synchronized void setMaxStreams(int streams) {
        maxStreams = streams;
        maxCalls = Math.clamp(Math.max(streams / 2, streams - RESERVED_STREAMS), 1, MAX_CALLS);
    }

    /** The streams that the peer allows on one connection. */
    public synchronized int maxStreams() {
        return maxStreams;
    }

    /** Reserves a stream for watches or renewals, unless that would leave none for a probe and a login. */
    public synchronized boolean tryAcquireStream() {
        if (lastingStreams + maxCalls + 2 >= maxStreams) {
            return false;
        }
        lastingStreams++;
        return true;
    }

    public synchronized void releaseStream() {
        lastingStreams--;
    }

    /**
     * Returns true if the call may start now. Otherwise the limiter starts it later. Either way, {@link #release} must follow.
     *
     * @throws CallException if the queue is full
     */
    synchronized boolean acquire(UnaryCall<?, ?> call) {
        if (waitingBytes == 0 && tryAdmit(call)) {
            return true;
        }
        if (!call.requiresLeader() && leaderless.isEmpty() && inLeaderlessSlots.size() < leaderlessSlots()) {
            inLeaderlessSlots.add(call);
            return true;
        }
        if (waitingBytes >= MAX_WAITING_BYTES && !call.isUrgent()) {
            throw CallException.unavailable(
                    "the requests that wait in this client fill half of the heap", Stage.UNROUTABLE);
        }
        (call.isUrgent() ? urgent : ordinary).add(call);
        if (!call.requiresLeader()) {
            leaderless.add(call);
        }
        waitingBytes += call.bytes();
        return false;
    }

    /** With few streams, most of those beyond the calls must stay free for probes, logins and watches. */
    private int leaderlessSlots() {
        return Math.min(LEADERLESS_SLOTS, (maxStreams - maxCalls) / 4);
    }

    private boolean tryAdmit(UnaryCall<?, ?> call) {
        if (calls >= maxCalls || bytes >= MAX_BYTES) {
            return false;
        }
        calls++;
        bytes += call.bytes();
        return true;
    }

    synchronized boolean isWaiting(UnaryCall<?, ?> call) {
        return urgent.contains(call) || ordinary.contains(call);
    }

    void release(UnaryCall<?, ?> call) {
        synchronized (this) {
            if (waitingBytes > 0 && dequeue(call)) {
                return;
            }
            if (inLeaderlessSlots.isEmpty() || !inLeaderlessSlots.remove(call)) {
                calls--;
                bytes -= call.bytes();
            }
            // An admitted call can fail at once. Without the flag, its release would recurse through the whole queue.
            if (waitingBytes == 0 || admitting) {
                return;
            }
            admitting = true;
        }
        for (UnaryCall<?, ?> next = admitNext(); next != null; next = admitNext()) {
            next.attempt();
        }
    }

    private boolean dequeue(UnaryCall<?, ?> call) {
        if (!ordinary.remove(call) && !urgent.remove(call)) {
            return false;
        }
        leaderless.remove(call);
        waitingBytes -= call.bytes();
        return true;
    }

    private synchronized @Nullable UnaryCall<?, ?> admitNext() {
        if (!leaderless.isEmpty() && inLeaderlessSlots.size() < leaderlessSlots()) {
            UnaryCall<?, ?> next = leaderless.iterator().next();
            dequeue(next);
            inLeaderlessSlots.add(next);
            return next;
        }
        Iterator<UnaryCall<?, ?>> queue = (urgent.isEmpty() ? ordinary : urgent).iterator();
        UnaryCall<?, ?> next = queue.hasNext() ? queue.next() : null;
        if (next == null || !tryAdmit(next)) {
            admitting = false;
            return null;
        }
        dequeue(next);
        return next;
    }
}
