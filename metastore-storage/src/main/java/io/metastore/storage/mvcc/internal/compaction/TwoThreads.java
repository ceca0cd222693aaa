package io.metastore.storage.mvcc.internal.compaction;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Shares numbered tasks between the caller and one helper thread. The common pool is unfit, because the tasks read files. */
final class TwoThreads {
    private TwoThreads() {}

    /**
     * Returns the results in order. The first failure skips the remaining tasks, and is rethrown. The helper has finished
     * when this method returns or throws, so the caller may close what the tasks read.
     */
    static <T> List<T> map(int count, IntFunction<T> task) {
        AtomicReferenceArray<T> results = new AtomicReferenceArray<>(count);
        AtomicInteger next = new AtomicInteger();
        AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
        Runnable work = () -> {
            try {
                for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
                    results.set(i, task.apply(i));
                }
            } catch (RuntimeException | Error failure) {
                firstFailure.compareAndSet(null, failure);
                next.set(count);
            }
        };
        String name = Thread.currentThread().getName() + "-helper";
        CompletableFuture<Void> helper = count > 1 && Runtime.getRuntime().availableProcessors() > 1
                ? CompletableFuture.runAsync(work, run -> new Thread(run, name).start())
                : CompletableFuture.completedFuture(null);
        work.run();
        helper.join();
        Throwable failure = firstFailure.get();
        if (failure instanceof Error error) {
            throw error;
        }
        if (failure instanceof RuntimeException exception) {
            throw exception;
        }
        return IntStream.range(0, count).mapToObj(results::get).toList();
    }
}
