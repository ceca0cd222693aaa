package io.metastore.storage.watch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Executor;

/** Simulates threads: each executor queues its tasks in order, and the test chooses which executor runs next. */
final class ManualScheduler {
    private final List<Queue<Runnable>> queues = new ArrayList<>();

    Executor executor() {
        Queue<Runnable> queue = new ArrayDeque<>();
        queues.add(queue);
        return queue::add;
    }

    /** Runs one task of a random executor. Returns false if no task is queued. */
    boolean runOne(Random random) {
        List<Queue<Runnable>> busy =
                queues.stream().filter(queue -> !queue.isEmpty()).toList();
        if (busy.isEmpty()) {
            return false;
        }
        busy.get(random.nextInt(busy.size())).remove().run();
        return true;
    }

    void runAll() {
        Random inOrder = new Random(0);
        int turns = 0;
        while (runOne(inOrder)) {
            if (++turns > 1_000_000) {
                throw new AssertionError("the executors never become idle");
            }
        }
    }

    int waiting() {
        return queues.stream().mapToInt(Queue::size).sum();
    }
}
