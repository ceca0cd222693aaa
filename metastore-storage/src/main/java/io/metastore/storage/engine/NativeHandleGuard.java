package io.metastore.storage.engine;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Lets users of native memory in, and the one who frees it only when all have left.
 *
 * <p>OPEN counts its users; EXCLUSIVE makes newcomers wait until it is over; CLOSED sends them away. Entering an open guard
 * is one compare-and-set.
 *
 * <p>Users may enter again before they leave: who walks over records looks up others on the way. So while somebody
 * waits to have the guard for himself, it lets everyone in until there is a moment without users.
 */
final class NativeHandleGuard {
    private static final int CLOSED = 1 << 31;
    private static final int EXCLUSIVE = 1 << 30;
    private static final int USERS = EXCLUSIVE - 1;
    private static final long LOOK_NANOS = 100_000;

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

    void exit() {
        int left = state.decrementAndGet();
        if ((left & CLOSED) != 0 && (left & USERS) == 0) {
            signal();
        }
    }

    /** Waits for a moment without users, and keeps newcomers waiting from then on; false if there was none in time. */
    boolean exclude(Duration patience) {
        long deadline = System.nanoTime() + patience.toNanos();
        while (!state.compareAndSet(0, EXCLUSIVE)) {
            if ((state.get() & CLOSED) != 0) {
                throw new EngineClosedException();
            }
            if (deadline - System.nanoTime() <= 0) {
                return false;
            }
            LockSupport.parkNanos(this, LOOK_NANOS);
        }
        return true;
    }

    void endExclusion() {
        state.getAndUpdate(seen -> seen & ~EXCLUSIVE);
        signal();
    }

    /** Sends newcomers away. False if it was closed before. */
    boolean close() {
        int before = state.getAndUpdate(seen -> seen | CLOSED);
        signal();
        return (before & CLOSED) == 0;
    }

    /** Also waits for the one who has the guard for himself. */
    boolean awaitNoUsers(Duration patience) {
        long deadline = System.nanoTime() + patience.toNanos();
        lock.lock();
        try {
            while ((state.get() & ~CLOSED) != 0) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    return false;
                }
                // In slices, because a user may leave between our look and our wait.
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
