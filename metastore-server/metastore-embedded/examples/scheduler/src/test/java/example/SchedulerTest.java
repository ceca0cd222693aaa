package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MemberStatus;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.recipes.Claim;
import io.metastore.embedded.recipes.WorkQueue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Runs three instances as processes. Their logs are in the directory target. */
@Timeout(600)
class SchedulerTest {
    private final List<Instance> instances = new ArrayList<>();
    /** The keys of the jobs that the cluster must hold. */
    private final Set<String> accepted = new TreeSet<>();

    private RemoteClient store;

    @TempDir
    Path directory;

    @AfterEach
    void killInstances() throws InterruptedException {
        for (Instance instance : instances) {
            instance.kill();
        }
        store.close();
    }

    @Test
    void noJobIsLostOrCompletedTwice() throws Exception {
        for (int index = 0; index < 3; index++) {
            instances.add(new Instance(index, directory));
        }
        store = MetaStore.connect(
                instances.stream().map(instance -> instance.clientUrl).toArray(String[]::new));
        startAll();

        // The survivors complete the jobs of a killed Raft leader.
        Instance leader = raftLeader();
        makeBusy(leader, "kill");
        leader.kill();
        assertThat(queued()).isNotEmpty();
        assertEachJobCompletesOnce();
        start(leader);

        // An instance replaces its lost disk with its usual command.
        Instance unlucky = instances.get((instances.indexOf(leader) + 1) % 3);
        makeBusy(unlucky, "disk");
        unlucky.kill();
        assertThat(FileSystemUtils.deleteRecursively(unlucky.dataDir)).isTrue();
        start(unlucky);
        assertEachJobCompletesOnce();

        // A restore brings back the backup's queued and claimed jobs, and drops later ones.
        submitPaused("backup");
        Path backup = directory.resolve("backup.db");
        try (WorkQueue queue = WorkQueue.on(store, "queue/", Duration.ofSeconds(5));
                Claim unfinished = queue.take()) {
            store.admin().snapshot(backup);
            assertThat(queued()).extracting(KeyValue::key).contains("jobs/" + unfinished.id());
        }
        await("a job after the backup is accepted", () -> leader.accepts("PUT", "/jobs/too-late?millis=0"));
        for (Instance instance : instances) {
            instance.kill();
            FileSystemUtils.deleteRecursively(instance.dataDir);
        }
        String restore = "--metastore.restore-from=" + backup;
        startAll(restore);
        setPaused(false);
        assertEachJobCompletesOnce();

        // A rolling restart keeps the jobs since the restore, although the property is still set.
        for (Instance instance : instances) {
            makeBusy(instance, "rolling-" + instance.name);
            instance.stop();
            start(instance, restore);
        }
        assertEachJobCompletesOnce();
        assertThat(store.admin().members()).hasSize(3);
    }

    private void startAll(String... arguments) throws Exception {
        for (Instance instance : instances) {
            instance.start(arguments);
        }
        instances.forEach(SchedulerTest::awaitReady);
    }

    private static void start(Instance instance, String... arguments) throws Exception {
        instance.start(arguments);
        awaitReady(instance);
    }

    private static void awaitReady(Instance instance) {
        await(instance.name + " is ready", () -> instance.accepts("GET", "/actuator/health/readiness"));
    }

    private Instance raftLeader() {
        return instances.stream()
                .filter(instance -> {
                    try (RemoteClient client = instance.connect()) {
                        MemberStatus status = client.admin().status();
                        return status.leaderId() == status.memberId();
                    }
                })
                .findFirst()
                .orElseThrow();
    }

    /** Queues a batch, and returns when the instance has completed one of its jobs. */
    private void makeBusy(Instance instance, String batch) {
        submitPaused(batch);
        setPaused(false);
        await(
                instance.name + " completes a job",
                () -> store.scan("jobs/" + batch).stream()
                        .anyMatch(job -> job.value().equals("done by " + instance.name)));
    }

    /** Queues five jobs for each worker. */
    private void submitPaused(String batch) {
        setPaused(true);
        for (char suffix : "ABCDEFGHIJKLMNOPQRabcdefghijkl".toCharArray()) {
            String key = "jobs/" + batch + suffix;
            await(key + " is accepted", () -> instances.get(suffix % 3).accepts("PUT", "/" + key + "?millis=400"));
            accepted.add(key);
        }
    }

    private void setPaused(boolean paused) {
        await("paused is " + paused, () -> store.put("config/scheduler.paused", "" + paused) > 0);
    }

    /** A job's key is written when it is queued and when it is completed, so a second completion would make version 3. */
    private void assertEachJobCompletesOnce() {
        await("the queue is empty", () -> WorkQueue.on(store, "queue/").size() == 0);
        List<KeyValue> jobs = store.scan("jobs/").stream().toList();
        assertThat(jobs).extracting(KeyValue::key).containsExactlyElementsOf(accepted);
        assertThat(jobs).allMatch(job -> job.version() == 2, "completed once");
    }

    private List<KeyValue> queued() {
        return store.scan("jobs/").stream()
                .filter(job -> job.value().equals("queued"))
                .toList();
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(Duration.ofMinutes(2))
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(MetaStoreException.class)
                .until(condition);
    }
}
