package io.metastore.storage.lease;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * A timer heap optimized for deadlines that are usually extended. Not thread-safe.
 * <p>Extending a deadline is one field write; the timer is requeued when it reaches the front.
 * Shortening or cancelling it leaves a dead node, and the heap is rebuilt when dead nodes outnumber
 * live ones.
 */
final class Deadlines<T> {
    private static final int DEAD_NODES_TOLERATED = 1024;

    /** The maximum number of timers requeued per call, which bounds how long the caller holds its lock. */
    private static final int MAX_MOVES = 1000;

    private final PriorityQueue<Node<T>> heap =
            new PriorityQueue<>(Comparator.comparingLong((Node<T> node) -> node.at));
    private int liveCount;

    /** A timer, which has at most one live node in the heap. */
    static final class Timer<T> {
        private final T owner;
        private long deadline;
        private @Nullable Node<T> node;

        Timer(T owner) {
            this.owner = owner;
        }

        T owner() {
            return owner;
        }

        long deadline() {
            return deadline;
        }

        boolean isSet() {
            return node != null;
        }
    }

    private static final class Node<T> {
        final long at;
        final Timer<T> timer;

        Node(long at, Timer<T> timer) {
            this.at = at;
            this.timer = timer;
        }

        boolean isDead() {
            return timer.node != this;
        }
    }

    void set(Timer<T> timer, long deadline) {
        timer.deadline = deadline;
        Node<T> queued = timer.node;
        if (queued == null) {
            liveCount++;
            queue(timer);
        } else if (deadline < queued.at) {
            queue(timer);
            dropDeadNodes();
        }
    }

    void cancel(Timer<T> timer) {
        if (timer.node != null) {
            timer.node = null;
            liveCount--;
            dropDeadNodes();
        }
    }

    /**
     * Removes up to {@code max} due timers, earliest first. Returns early after requeuing too many extended timers;
     * {@link #next} then shows that more may be due.
     */
    List<Timer<T>> pollDue(long now, int max) {
        List<Timer<T>> due = new ArrayList<>();
        int checksLeft = max + MAX_MOVES;
        for (Node<T> first = heap.peek(); first != null && first.at <= now; first = heap.peek()) {
            if (due.size() == max || checksLeft-- == 0) {
                break;
            }
            heap.poll();
            if (first.isDead()) {
                continue;
            }
            if (first.timer.deadline > first.at) {
                queue(first.timer);
            } else {
                first.timer.node = null;
                liveCount--;
                due.add(first.timer);
            }
        }
        return due;
    }

    /**
     * A lower bound on the earliest deadline; {@link Long#MAX_VALUE} if there is none. It is exact unless very many
     * deadlines were extended.
     */
    long next() {
        int moves = MAX_MOVES;
        for (Node<T> first = heap.peek(); first != null; first = heap.peek()) {
            boolean isCurrent = !first.isDead() && first.timer.deadline == first.at;
            if (isCurrent || moves-- == 0) {
                return first.at;
            }
            heap.poll();
            if (!first.isDead()) {
                queue(first.timer);
            }
        }
        return Long.MAX_VALUE;
    }

    void clear() {
        for (Node<T> node : heap) {
            if (!node.isDead()) {
                node.timer.node = null;
            }
        }
        heap.clear();
        liveCount = 0;
    }

    int size() {
        return liveCount;
    }

    int nodes() {
        return heap.size();
    }

    private void queue(Timer<T> timer) {
        timer.node = new Node<>(timer.deadline, timer);
        heap.add(timer.node);
    }

    private void dropDeadNodes() {
        if (heap.size() - liveCount > Math.max(liveCount, DEAD_NODES_TOLERATED)) {
            heap.removeIf(Node::isDead); // one pass, then heapified
        }
    }
}
