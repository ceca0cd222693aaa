package io.metastore.bench.cluster;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.driver.Driver;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Starts servers in directories of their own, and sees to it that neither process nor directory stays behind. */
public final class ServerLauncher implements AutoCloseable {
    private static final int LEADER_ATTEMPTS = 100;
    private static final int LEADER_PAUSE_MILLIS = 100;
    private static final Duration STATUS_LIMIT = Duration.ofSeconds(10);

    private final LaunchOptions options;
    private final List<ServerProgram> programs;
    private final Path dir;
    private final ClientEventLoop client = new ClientEventLoop();

    // Under the lock of running.
    private final List<ServerProcess> running = new ArrayList<>();
    private boolean closing;

    private final Thread hook = new Thread(this::clear, "clear-up");
    private int started;

    public ServerLauncher(LaunchOptions options, List<ServerProgram> programs) throws IOException {
        this.options = options;
        this.programs = List.copyOf(programs);
        Files.createDirectories(options.workDir());
        dir = Files.createTempDirectory(options.workDir().toAbsolutePath(), "compare-");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** In the order in which they were given. */
    public List<ServerProgram> programs() {
        return programs;
    }

    /** Where its servers keep what they write. */
    public Path dir() {
        return dir;
    }

    /** Returns when it serves. */
    public ServerProcess startFresh(ServerProgram program) {
        return startCluster(program, 1).members().get(0);
    }

    /** Returns when all of them serve. */
    public Cluster startCluster(ServerProgram program, int members) {
        List<Ports> ports = new ArrayList<>();
        try {
            while (ports.size() < members) {
                ports.add(Ports.free());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // None gets ready before most of them have started.
        List<ServerProcess> all = MemberConfig.round(ports).stream()
                .map(config -> launch(program, dir.resolve(program.name() + "-" + started++), config))
                .toList();
        all.forEach(ServerProcess::awaitReady);
        return new Cluster(all);
    }

    /** Starts a stopped server again, on its data and at its address. */
    public ServerProcess restart(ServerProcess stopped) {
        ServerProcess server = launch(stopped.program(), stopped.dir(), stopped.config());
        server.awaitReady();
        return server;
    }

    /** Where one more member of a cluster will be; the cluster is to be told before it is started. */
    public MemberConfig configureNewMember(Cluster cluster) {
        try {
            return MemberConfig.beside(
                    cluster.members().stream().map(ServerProcess::config).toList(), "late" + started, Ports.free());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a member of a cluster that runs; {@link ServerProcess#isReady} tells when it serves. */
    public ServerProcess startNewMember(ServerProgram program, MemberConfig config) {
        return launch(program, dir.resolve(program.name() + "-" + started++), config);
    }

    private ServerProcess launch(ServerProgram program, Path serverDir, MemberConfig config) {
        ServerProcess server;
        synchronized (running) {
            if (closing) {
                throw new IllegalStateException("the comparison is being stopped");
            }
            try {
                server = new ServerProcess(program, serverDir, config, options.quotaBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            running.add(server);
        }
        return server;
    }

    public void stop(ServerProcess server) {
        server.close();
        synchronized (running) {
            running.remove(server);
        }
    }

    /** As a crash would; {@link #restart} brings it back. */
    public void kill(ServerProcess server) {
        server.kill();
        stop(server);
    }

    public Loads loads(ServerProcess server, KeySpace keys, int valueBytes) {
        return loads(server, options.connections(), keys, valueBytes);
    }

    public Loads loads(ServerProcess server, int connections, KeySpace keys, int valueBytes) {
        return new Loads(
                LoadTarget.of(client, server.endpoint(), connections, server.pid())
                        .with(server.access()),
                keys,
                valueBytes);
    }

    /** Loads on these members of a cluster, whose cost is that of all of them. */
    public Loads loads(Cluster cluster, List<ServerProcess> addressed, KeySpace keys, int valueBytes) {
        LoadTarget target = new LoadTarget(
                client,
                addressed.stream().map(ServerProcess::endpoint).toList(),
                options.connections(),
                cluster.members().stream().map(ServerProcess::pid).toList(),
                addressed.get(0).access());
        return new Loads(target, keys, valueBytes);
    }

    /** The member that says that it leads. */
    public ServerProcess leaderOf(Cluster cluster) {
        for (int attempt = 0; attempt < LEADER_ATTEMPTS; attempt++) {
            for (ServerProcess member : cluster.members()) {
                if (isLeader(member)) {
                    return member;
                }
            }
            Pause.millis(LEADER_PAUSE_MILLIS);
        }
        throw new IllegalStateException("nobody leads the cluster of "
                + cluster.members().get(0).program().name());
    }

    private boolean isLeader(ServerProcess member) {
        try {
            return new Driver(LoadTarget.of(client, member.endpoint(), 1, 0).with(member.access()))
                    .admin(STATUS_LIMIT)
                    .isLeader();
        } catch (IllegalStateException e) {
            progress("no status from " + member.endpoint() + ": " + e.getMessage());
            return false;
        }
    }

    public void delete(Path tree) {
        if (!Files.exists(tree)) {
            return;
        }
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException | UncheckedIOException e) {
            progress("could not remove " + tree + ": " + e);
        }
    }

    /** Ends what still runs, and removes what it wrote. */
    public void stopAll() {
        List<ServerProcess> left;
        synchronized (running) {
            left = List.copyOf(running);
            running.clear();
        }
        left.forEach(ServerProcess::close);
        try (Stream<Path> dirs = Files.list(dir)) {
            dirs.forEach(this::delete);
        } catch (IOException e) {
            progress("could not clear " + dir + ": " + e);
        }
    }

    /** One line for who waits. */
    public static void progress(String line) {
        System.err.println(line);
    }

    private void clear() {
        synchronized (running) {
            closing = true;
        }
        stopAll();
        delete(dir);
    }

    @Override
    public void close() {
        clear();
        client.close();
        Runtime.getRuntime().removeShutdownHook(hook);
    }
}
