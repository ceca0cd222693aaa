package example;

import io.metastore.embedded.recipes.Claim;
import java.time.Duration;
import java.util.concurrent.*;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Runs the jobs of this instance's shards, unless the key {@code config/scheduler.paused} is true. */
@Component
class Workers implements AutoCloseable {
    // With @Scheduled, a stop without a quorum would wait until the running request times out.
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(Shards.COUNT + 1);

    Workers(Shards shards, Environment settings) {
        repeat(Executors.callable(shards::assign));
        IntStream.range(0, Shards.COUNT).forEach(shard -> repeat(() -> work(shards, shard, settings)));
    }

    private static Void work(Shards shards, int shard, Environment settings) throws InterruptedException {
        while (shards.isMine(shard) && !"true".equals(settings.getProperty("scheduler.paused"))) {
            // A job that is not completed returns to its queue, also after a crash.
            try (Claim job =
                    shards.queues.get(shard).poll(Duration.ofSeconds(1)).orElse(null)) {
                if (job != null) {
                    Thread.sleep(Long.parseLong(job.value()));
                    job.complete(tx -> tx.put("jobs/" + job.id(), "done by " + shards.name));
                }
            }
        }
        return null;
    }

    private void repeat(Callable<?> task) {
        Runnable attempt = () -> {
            try {
                task.call();
            } catch (Exception failure) {
                if (!threads.isShutdown()) {
                    LoggerFactory.getLogger(Workers.class).warn("will retry: {}", failure.toString());
                }
            }
        };
        threads.scheduleWithFixedDelay(attempt, 0, 250, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() throws InterruptedException {
        threads.shutdownNow();
        threads.awaitTermination(1, TimeUnit.SECONDS);
    }
}
