package example;

import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.recipes.Recipe;
import io.metastore.embedded.recipes.Registration;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * One instance of a service that spreads jobs over all its live instances. Each instance registers itself, and the elected one
 * assigns the jobs. It does not know whether its client is embedded or remote.
 */
public final class Scheduler implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Scheduler.class.getName());
    private static final Duration TTL = Duration.ofSeconds(10);

    private final String name;
    private final MetaStoreClient client;
    private final Registration registration;
    private final PrefixCache instances;
    private final PrefixCache jobs;
    private final LeaderLatch latch;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    public Scheduler(String name, MetaStoreClient client) {
        this.name = name;
        this.client = client;
        registration = Registration.start(client, "instances/" + name, name, TTL);
        instances = PrefixCache.start(client, "instances/");
        jobs = PrefixCache.start(client, "jobs/");
        latch = LeaderLatch.start(client, "scheduler", name);
        timer.scheduleWithFixedDelay(() -> latch.leadership().ifPresent(this::assign), 0, 100, TimeUnit.MILLISECONDS);
    }

    /** Adds a job. The value of its key is the instance that owns it. */
    public void submit(String job) {
        client.putIfAbsent("jobs/" + job, "");
    }

    /** Returns the keys of the jobs that this instance should run. */
    public List<String> ownJobs() {
        return jobs.entries().stream()
                .filter(job -> job.value().equals(name))
                .map(KeyValue::key)
                .toList();
    }

    private void assign(Leadership leadership) {
        List<KeyValue> live = instances.entries();
        if (live.isEmpty()) {
            return;
        }
        int next = 0;
        for (KeyValue job : jobs.entries()) {
            String owner = live.get(next++ % live.size()).value();
            if (!job.value().equals(owner)) {
                move(job, owner, leadership);
            }
        }
    }

    private void move(KeyValue job, String owner, Leadership leadership) {
        // The conditions reject the write of a deposed leader, and one that is based on a stale cache.
        Condition unchanged = Condition.modifiedAt(job.key(), job.modRevision());
        try {
            client.commit(Txn.when(leadership.guard(), unchanged).then(Op.put(job.key(), owner)));
        } catch (MetaStoreException failure) {
            LOG.log(System.Logger.Level.WARNING, "will try again to assign " + job.key(), failure);
        }
    }

    @Override
    public void close() {
        timer.shutdown();
        List.of(latch, registration, instances, jobs).forEach(Recipe::close);
    }
}
