package example;

import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.*;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;

/** A job scheduler. Every instance accepts jobs and runs them. */
@SpringBootApplication
@RestController
public class Scheduler {
    private final MetaStoreClient client;
    private final Jobs jobs;

    Scheduler(MetaStoreClient client, Jobs jobs) {
        this.client = client;
        this.jobs = jobs;
    }

    public static void main(String[] args) {
        SpringApplication.run(Scheduler.class, args);
    }

    /** Queues a job that takes {@code millis}. A caller may repeat the request, because a known ID is ignored. */
    @PutMapping("/jobs/{id}")
    boolean submit(@PathVariable String id, @RequestParam long millis) {
        return client.transact(tx -> {
            boolean isNew = tx.get("jobs/" + id).isEmpty();
            if (isNew) {
                tx.put("jobs/" + id, "queued");
                jobs.queue.add(tx, id, "" + Math.max(0, millis));
            }
            return isNew;
        });
    }

    @GetMapping(path = "/jobs/{id}", produces = "text/plain")
    ResponseEntity<String> status(@PathVariable String id) {
        return ResponseEntity.of(client.get("jobs/" + id).map(KeyValue::value));
    }
}
