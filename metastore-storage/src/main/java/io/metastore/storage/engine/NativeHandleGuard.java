package io.metastore.storage.engine;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Prevents native memory from being freed while it is in use.
 * <p>OPEN counts users, EXCLUSIVE blocks new users, and CLOSED rejects them. Entering an open guard
 * is one compare-and-set.
 * <p>The guard is reentrant, because a scan may do lookups. A pending exclusive request therefore
 * keeps admitting users until their count drops to zero.
 */
final class NativeHandleGuard {
    private static final int CLOSED = 1 << 31;
    private static final int EXCLUSIVE = 1 << 30;
    private static final int USERS = EXCLUSIVE - 1;
    private static final long POLL_NANOS = 100_000;

    private final AtomicInteger state = new AtomicInteger();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    void enter() {
        while (true) {
            int seen = state.get();
            if ((seen & CLOSED) != 0) {
                throw new EngineClosedException();
            }
            if ((seen & EXCLUSIVE) != 0) {
                awaitEndOfExclusion();
            } else if (state.compareAndSet(seen, seen + 1)) {
                return;
            }
        }
    }

    /** Enters unless the guard is exclusive or closed. */
    boolean tryEnter() {
        return isOpen(state.getAndUpdate(seen -> isOpen(seen) ? seen + 1 : seen));
    }

    private static boolean isOpen(int state) {
        return (state & (EXCLUSIVE | CLOSED)) == 0;
    }

    void exit() {
        int left = state.decrementAndGet();
        if ((left & CLOSED) != 0 && (left & USERS) == 0) {
            signal();
        }
    }

    /**
     * Waits until there are no users, then blocks new ones. Returns false on timeout.
     */
    boolean exclude(Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!state.compareAndSet(0, EXCLUSIVE)) {
            if ((state.get() & CLOSED) != 0) {
                throw new EngineClosedException();
            }
            if (deadline - System.nanoTime() <= 0) {
                return false;
            }
            LockSupport.parkNanos(this, POLL_NANOS);
        }
        return true;
    }

    void endExclusion() {
        state.getAndUpdate(seen -> seen & ~EXCLUSIVE);
        signal();
    }

    /**
     * Rejects new users. Returns false if already closed.
     */
    boolean close() {
        int before = state.getAndUpdate(seen -> seen | CLOSED);
        signal();
        return (before & CLOSED) == 0;
    }

    /**
     * Also waits for an exclusive holder.
     */
    boolean awaitNoUsers(Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        lock.lock();
        try {
            while ((state.get() & ~CLOSED) != 0) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    return false;
                }
                // Wait in short intervals, because a user may leave between the check and the wait.
                changed.awaitNanos(Math.min(left, 10_000_000));
            }
            return true;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return (state.get() & ~CLOSED) == 0;
        } finally {
            lock.unlock();
        }
    }

    int users() {
        return state.get() & USERS;
    }

    private void awaitEndOfExclusion() {
        lock.lock();
        try {
            while ((state.get() & (EXCLUSIVE | CLOSED)) == EXCLUSIVE) {
                changed.awaitUninterruptibly();
            }
        } finally {
            lock.unlock();
        }
    }

    private void signal() {
        lock.lock();
        try {
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
