package io.metastore.server.process.faults;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** One direction of the network link between two members. Guarded by its own monitor. */
final class Link {

    /** How the link treats bytes in transit. */
    enum State {
        OPEN,
        /** Each chunk is delayed. */
        SLOW,
        /** Bytes are held until the link reopens, as with retransmission after packet loss. */
        HELD,
        /** Connections are reset, new ones refused. */
        CUT,
    }

    private final int from;
    private final int to;
    private State state = State.OPEN;
    private Duration delay = Duration.ZERO;
    private long passed;
    private long stopped;
    private long delayed;

    /**
     * The link's cumulative counters.
     *
     * @param passed bytes forwarded
     * @param stopped chunks held, plus connections reset or refused
     * @param delayed chunks delayed
     */
    record Counts(long passed, long stopped, long delayed) {}

    Link(int from, int to) {
        this.from = from;
        this.to = to;
    }

    int from() {
        return from;
    }

    int to() {
        return to;
    }

    synchronized void setState(State next, Duration chunkDelay) {
        state = next;
        delay = chunkDelay;
        notifyAll();
    }

    synchronized Counts counts() {
        return new Counts(passed, stopped, delayed);
    }

    /** Whether the link accepts a new connection. */
    synchronized boolean admits() {
        if (state == State.CUT) {
            stopped++;
            return false;
        }
        return true;
    }

    synchronized void countResets(int connections) {
        stopped += connections;
    }

    /** Blocks until the bytes may be forwarded. */
    void pass(int bytes) throws IOException {
        long delayNanos = admit(bytes, false);
        if (delayNanos > 0) {
            LockSupport.parkNanos(delayNanos);
            admit(bytes, true);
        }
    }

    /** Returns the nanoseconds to wait before forwarding the bytes, or 0 to forward them now. */
    private synchronized long admit(int bytes, boolean alreadyDelayed) throws IOException {
        if (state == State.HELD) {
            stopped++;
        }
        while (state == State.HELD) {
            awaitChange();
        }
        if (state == State.CUT) {
            stopped++;
            throw new IOException("cut");
        }
        if (state == State.SLOW && !alreadyDelayed) {
            delayed++;
            return delay.toNanos();
        }
        passed += bytes;
        return 0;
    }

    private synchronized void awaitChange() throws IOException {
        try {
            wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public String toString() {
        return from + "→" + to;
    }
}
