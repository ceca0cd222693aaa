package example;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.recipes.Workers;
import io.metastore.spring.ConfigChangedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Runs jobs on two threads, unless the key {@code config/scheduler.paused} is true. */
@Component
class Jobs implements AutoCloseable {
    final WorkQueue queue;
    private final Environment settings;
    private final Workers workers;

    Jobs(MetaStoreClient client, Environment settings) {
        this.queue = WorkQueue.on(client, "queue/");
        this.settings = settings;
        this.workers = queue.consume(wantedWorkers(), job -> {
            Thread.sleep(Long.parseLong(job.value()));
            job.complete(tx -> tx.put("jobs/" + job.id(), "done by " + settings.getProperty("metastore.name")));
        });
    }

    @EventListener(ConfigChangedEvent.class)
    void resize() {
        workers.resize(wantedWorkers());
    }

    private int wantedWorkers() {
        return "true".equals(settings.getProperty("scheduler.paused")) ? 0 : 2;
    }

    @Override
    public void close() {
        queue.close();
    }
}
