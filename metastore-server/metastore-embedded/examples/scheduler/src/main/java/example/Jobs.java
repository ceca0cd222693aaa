package example;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.recipes.Workers;
import io.metastore.spring.ConfigChangedEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Runs jobs on two threads, unless the key {@code config/scheduler.paused} is true. */
@Component
class Jobs implements AutoCloseable {
    final WorkQueue queue;
    private final Environment settings;
    private Workers workers;

    Jobs(MetaStoreClient client, Environment settings) {
        this.queue = WorkQueue.on(client, "queue/");
        this.settings = settings;
    }

    @EventListener({ApplicationStartedEvent.class, ConfigChangedEvent.class})
    synchronized void restart() {
        if (workers != null) {
            workers.close();
        }
        if (!"true".equals(settings.getProperty("scheduler.paused"))) {
            workers = queue.consume(2, job -> {
                Thread.sleep(Long.parseLong(job.value()));
                job.complete(tx -> tx.put("jobs/" + job.id(), "done by " + settings.getProperty("metastore.name")));
            });
        }
    }

    @Override
    public void close() {
        queue.close();
    }
}
