package io.metastore.server.process.procedures;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.Member;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.ToolRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.GeneralName;

/**
 * The steps that procedures are written in, carried out on one kind of server. Like the tools that it stands for, it repeats
 * a call until it succeeds. Unlike a service manager, it never restarts a member that has exited.
 */
final class Operator implements AutoCloseable {
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(90);
    /** Several election timeouts, after which a member that has logged why it waits is not merely slow. */
    private static final Duration EXPLAINED_TIMEOUT = Duration.ofSeconds(15);

    private static final long RETRY_MILLIS = 200;

    /** A step has not succeeded. */
    static final class Stuck extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Stuck(String step, Throwable cause) {
            super(step + ": " + cause.getMessage(), cause);
        }
    }

    /** A saved snapshot, and the keys that had been acknowledged by then. */
    record Snapshot(Path file, Set<String> keys) {}

    private interface Action {
        void run() throws Exception;
    }

    private final Program server;
    private final Path directory;
    private final List<String> waitMessages;
    private final List<Host> hosts = new ArrayList<>();
    private final List<String> steps = new ArrayList<>();
    private final long startNanos = System.nanoTime();

    /** The keys that the cluster must have. */
    private Set<String> keys = new TreeSet<>();

    private List<String> certificateFlags = List.of();

    /** @param waitMessages the log messages of an expected wait, which shorten the timeout of a step */
    Operator(Program server, Path directory, List<String> waitMessages) {
        this.server = server;
        this.directory = directory;
        this.waitMessages = waitMessages;
    }

    // ---- configuration

    Host host(String name) {
        Host host = new Host(server, directory, name);
        hosts.add(host);
        return host;
    }

    List<Host> hosts(int count) {
        return Stream.generate(() -> host("m" + (hosts.size() + 1)))
                .limit(count)
                .toList();
    }

    /** Returns the flags for mutual TLS between peers. */
    List<String> certificateFlags() {
        if (certificateFlags.isEmpty()) {
            TestCa ca = new TestCa(directory, "peers");
            TestCa.Issued issued = ca.issueFor(
                    "member",
                    Host.ADDRESSES.stream()
                            .map(address -> new GeneralName(GeneralName.iPAddress, address))
                            .toArray(GeneralName[]::new));
            certificateFlags = List.of(
                    "--peer-cert-file=" + issued.certificate(),
                    "--peer-key-file=" + issued.key(),
                    "--peer-trusted-ca-file=" + ca.certificate(),
                    "--peer-client-cert-auth");
        }
        return certificateFlags;
    }

    static String initialCluster(List<Host> members) {
        return members.stream().map(host -> host.name() + "=" + host.peerUrl()).collect(Collectors.joining(","));
    }

    // ---- processes and files

    /** Starts the hosts as the initial members of a cluster, and waits until it is healthy. */
    void bootstrap(List<Host> members, String state) {
        members.forEach(host -> start(host.setInitialCluster(initialCluster(members), state)));
        awaitHealthy(members);
    }

    /** Does not wait for the member. The given flags apply to this start only. */
    void start(Host host, String... flags) {
        List<String> all =
                Stream.concat(host.flags().stream(), Stream.of(flags)).toList();
        step(
                "start " + String.join(" ", all),
                () -> host.process().withPeerFlags(all).launch());
    }

    void stop(Host host) {
        step("stop " + host, () -> host.process().stop());
    }

    void kill(Host host) {
        step("kill " + host, () -> host.process().kill());
    }

    void restart(Host host) {
        stop(host);
        start(host);
    }

    void deleteData(Host host) {
        step("delete the data of " + host, () -> FileTrees.delete(host.process().dataDir()));
    }

    Snapshot saveSnapshot(Host host) {
        Path file = directory.resolve("snapshot-" + steps.size());
        String endpoint = "--endpoints=" + host.process().clientUrl();
        step(
                "snapshot save from " + host,
                () -> ToolRun.of(directory, Binaries.etcdctl(), endpoint, "snapshot", "save", file.toString())
                        .output());
        return new Snapshot(file, Set.copyOf(keys));
    }

    /** Restores the host as one of these members. */
    void restore(Snapshot snapshot, Host host, List<Host> members, String token) {
        restoreAs(snapshot, host, host, initialCluster(members), token);
    }

    /** Runs the server's own etcdutl on {@code host}, with the name and peer URL of {@code identity}. */
    void restoreAs(Snapshot snapshot, Host host, Host identity, String members, String token) {
        Path etcdutl = Path.of(server.command().get(0)).resolveSibling("etcdutl");
        step(
                "snapshot restore on %s as %s of %s, token %s".formatted(host, identity, members, token),
                () -> ToolRun.of(
                                directory,
                                etcdutl,
                                "snapshot",
                                "restore",
                                snapshot.file().toString(),
                                "--data-dir=" + host.process().dataDir(),
                                "--name=" + identity.name(),
                                "--initial-advertise-peer-urls=" + identity.peerUrl(),
                                "--initial-cluster=" + members,
                                "--initial-cluster-token=" + token)
                        .output());
        keys = new TreeSet<>(snapshot.keys());
    }

    // ---- membership calls, sent to the member on `via`

    void addLearner(Host via, Host added) {
        add(via, added, true);
    }

    void addVoter(Host via, Host added) {
        add(via, added, false);
    }

    /** Also sets the added host's flags from the member list, as {@code etcdctl member add} prints them. */
    private void add(Host via, Host added, boolean learner) {
        retry("member add %s%s through %s".formatted(added, learner ? " --learner" : "", via), () -> {
            call(via, client -> {
                added.setMemberId(client.add(added.peerUrl(), learner));
                added.setInitialCluster(initialClusterFor(added, client.members()), "existing");
            });
            // A new etcd exits if it happens to ask a member that has not applied the addition yet.
            for (Host running : running()) {
                call(
                        running,
                        client -> assertThat(client.members())
                                .extracting(Member::getID)
                                .contains(added.memberId()));
            }
        });
    }

    private static String initialClusterFor(Host added, List<Member> members) {
        return members.stream()
                .map(member -> (member.getID() == added.memberId() ? added.name() : member.getName()) + "="
                        + member.getPeerURLs(0))
                .collect(Collectors.joining(","));
    }

    void promote(Host via, Host learner) {
        retry("member promote %s through %s".formatted(learner, via), () -> {
            requireRunning(learner);
            call(via, client -> client.promote(learner.memberId()));
        });
    }

    /** Lists the member at its host's current peer URL. */
    void update(Host via, Host moved) {
        retry(
                "member update %s to %s through %s".formatted(moved, moved.peerUrl(), via),
                () -> call(via, client -> client.update(moved.memberId(), moved.peerUrl())));
    }

    void remove(Host via, Host removed) {
        retry(
                "member remove %s through %s".formatted(removed, via),
                () -> call(via, client -> client.remove(removed.memberId())));
    }

    // ---- checks

    void awaitHealthy(Host... members) {
        awaitHealthy(List.of(members));
    }

    /** Waits until each host takes a write, has exactly the acknowledged keys, and lists exactly these hosts as voters. */
    void awaitHealthy(List<Host> members) {
        List<String> names = members.stream().map(Host::name).toList();
        for (Host host : members) {
            String key = "step-" + steps.size();
            retry("write through " + host, () -> call(host, client -> host.setMemberId(client.put(key))));
            keys.add(key);
            List<String> stored = new ArrayList<>();
            retry("read through " + host, () -> call(host, client -> stored.addAll(client.keys())));
            step("compare the keys of " + host, () -> assertThat(stored).containsExactlyInAnyOrderElementsOf(keys));
        }
        for (Host host : members) {
            retry(
                    "member list of " + host,
                    () -> call(
                            host,
                            client -> assertThat(client.members())
                                    .filteredOn(member -> !member.getIsLearner())
                                    .extracting(Member::getName)
                                    .containsExactlyInAnyOrderElementsOf(names)));
        }
    }

    // ---- the record

    /** The steps that have succeeded, each with the time at which it did. */
    List<String> steps() {
        return List.copyOf(steps);
    }

    /** Whether the running members have logged all messages of the expected wait since they started. */
    boolean hasExplainedWait() {
        String logs =
                running().stream().map(host -> host.process().logOfThisStart()).collect(Collectors.joining());
        return !waitMessages.isEmpty() && waitMessages.stream().allMatch(logs::contains);
    }

    private List<Host> running() {
        return hosts.stream().filter(host -> host.process().isAlive()).toList();
    }

    private static void call(Host host, Consumer<HostClient> call) {
        requireRunning(host);
        try (HostClient client = new HostClient(host)) {
            call.accept(client);
        }
    }

    private static void requireRunning(Host host) {
        ProcessMember process = host.process();
        if (!process.isAlive()) {
            throw new IllegalStateException(
                    "%s has exited with %d:%n%s".formatted(host, process.exitCode(), process.logTail()));
        }
    }

    private void retry(String description, Action attempt) {
        long start = System.nanoTime();
        step(description, () -> {
            long explainedSince = start;
            while (true) {
                try {
                    attempt.run();
                    return;
                } catch (StatusRuntimeException | AssertionError failure) {
                    long now = System.nanoTime();
                    explainedSince = hasExplainedWait() ? explainedSince : now;
                    if (now - start > STEP_TIMEOUT.toNanos() || now - explainedSince > EXPLAINED_TIMEOUT.toNanos()) {
                        throw failure;
                    }
                }
                Thread.sleep(RETRY_MILLIS);
            }
        });
    }

    private void step(String description, Action action) {
        try {
            action.run();
        } catch (Exception | AssertionError failure) {
            throw new Stuck(description, failure);
        }
        steps.add("%6.1f s  %s".formatted((System.nanoTime() - startNanos) / 1e9, description));
    }

    @Override
    public void close() {
        running().forEach(host -> host.process().kill()); // kill all first: close() may throw
        hosts.forEach(host -> host.process().close());
    }
}
