package io.metastore.server.compat.differential;

import io.metastore.api.rpc.KVGrpc;
import io.metastore.server.compat.gateway.GatewayRun;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sends the same random requests to etcd and MetaStore, and expects equal responses, errors and events.
 *
 * <p>{@code -Dseed=} reproduces a run. {@code -Ddifferential.requests=} sets the total across all services.
 */
@Timeout(value = 50, unit = TimeUnit.MINUTES)
@Execution(ExecutionMode.CONCURRENT)
class DifferentialIT {

    private static final int REQUESTS = Integer.getInteger("differential.requests", 20_000);
    /** The number of auth requests per token type. */
    private static final int AUTH_REQUESTS = REQUESTS / 8;

    private static final int QUEUE_REQUESTS = REQUESTS / 20;
    private static final int GATEWAY_REQUESTS = REQUESTS / 5;
    private static final int KV_REQUESTS = REQUESTS - 2 * AUTH_REQUESTS - QUEUE_REQUESTS - GATEWAY_REQUESTS;

    private static final int RESTARTS = Integer.getInteger("differential.restarts", 2);
    private static final int RARE_STEP_INTERVAL = 1_000;

    private static final RequestCounts REQUEST_COUNTS = new RequestCounts();

    private static final long SEED = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);

    @TempDir
    Path directory;

    @AfterAll
    static void printSummary() {
        System.out.printf("differential: requests with matching responses%n%s%n", REQUEST_COUNTS);
    }

    @Test
    void keysLeasesWatchesClusterAndMaintenance() {
        REQUEST_COUNTS.add(compare(
                "keys", Binaries.metastore(), KV_REQUESTS, run -> run.run(KV_REQUESTS, RARE_STEP_INTERVAL, RESTARTS)));
    }

    /** Guards against a comparison that is wrong about etcd, or depends on timing. */
    @Test
    void twoEtcdServersRespondIdentically() {
        int steps = Integer.getInteger("differential.etcd.requests", KV_REQUESTS / 5);
        compare("etcd", Binaries.etcd(), steps, run -> run.run(steps, RARE_STEP_INTERVAL, RESTARTS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    void usersRolesAndPermissions(String tokens) throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "shared by both");
        String flag = tokens.equals("simple")
                ? "--auth-token=simple"
                : "--auth-token=jwt,sign-method=HS256,ttl=20m,priv-key=" + secret;
        REQUEST_COUNTS.add(compare(
                "users with " + tokens + " tokens",
                Binaries.metastore(),
                AUTH_REQUESTS,
                run -> run.repeat(AUTH_REQUESTS, new AuthGenerator(SEED, new AuthRun(run))::step),
                flag));
    }

    @Test
    void locksAndElections() {
        Map<String, Integer> calls = compare(
                "queues",
                Binaries.metastore(),
                QUEUE_REQUESTS,
                run -> run.repeat(QUEUE_REQUESTS, new QueueGenerator(SEED, run, new QueueRun(run))::step));
        calls.remove(KVGrpc.getRangeMethod().getFullMethodName()); // mostly polls for waiters
        REQUEST_COUNTS.add(calls);
    }

    @Test
    void gateway() throws IOException {
        System.out.printf("differential: gateway, seed %d, %d steps%n", SEED, GATEWAY_REQUESTS);
        GatewayRun run = new GatewayRun(SEED);
        try (ProcessMember first = member(Binaries.etcd(), "first").start();
                ProcessMember second = member(Binaries.metastore(), "second").start()) {
            run.run(first, second, GATEWAY_REQUESTS);
        }
        System.out.printf("differential: gateway, seed %d, no difference%n%s%n", SEED, run.summary());
        REQUEST_COUNTS.add(run.calls());
    }

    /** Compares etcd with another server, both started with these flags. Returns the call count per method. */
    private Map<String, Integer> compare(
            String what, Program other, int steps, Consumer<LockStep> test, String... flags) {
        System.out.printf("differential: %s, seed %d, %d steps%n", what, SEED, steps);
        try (ProcessMember a = member(Binaries.etcd(), "first", flags).start();
                ProcessMember b = member(other, "second", flags).start();
                Side first = new Side("etcd", a, ProcessMember::channel);
                Side second = new Side(other.name() + " (second)", b, ProcessMember::channel)) {
            LockStep run = new LockStep(SEED, first, second);
            test.accept(run);
            System.out.printf("differential: %s, seed %d, no difference%n%s%n", what, SEED, run.summary());
            return run.calls();
        }
    }

    private ProcessMember member(Program program, String name, String... flags) {
        // Durability is not compared, so skip fsync. Idle watchers need frequent progress notifications.
        return new ProcessMember(
                program.withFlags("--unsafe-no-fsync", "--watch-progress-notify-interval=1s", "--bcrypt-cost=4")
                        .withFlags(flags),
                directory.resolve(name));
    }
}
