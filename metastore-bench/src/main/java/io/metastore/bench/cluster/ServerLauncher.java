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

/** Starts servers in separate directories, and removes all processes and directories on close or JVM exit. */
public final class ServerLauncher implements AutoCloseable {
    private static final int LEADER_ATTEMPTS = 100;
    private static final int LEADER_PAUSE_MILLIS = 100;
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(10);

    private final long quotaBytes;
    private final int connections;
    private final List<ServerProgram> programs;
    private final Path dir;
    private final ClientEventLoop client = new ClientEventLoop();

    // Guarded by running.
    private final List<ServerProcess> running = new ArrayList<>();
    private boolean closing;

    private final Thread hook = new Thread(this::clear, "clear-up");
    private int started;

    /** The quota applies to each server, and the connection count to {@link #loads}. */
    public ServerLauncher(Path workDir, long quotaBytes, int connections, List<ServerProgram> programs)
            throws IOException {
        this.quotaBytes = quotaBytes;
        this.connections = connections;
        this.programs = List.copyOf(programs);
        Files.createDirectories(workDir);
        dir = Files.createTempDirectory(workDir.toAbsolutePath(), "servers-");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** Returns the programs in the order given. */
    public List<ServerProgram> programs() {
        return programs;
    }

    /** Returns the parent of the servers' directories. */
    public Path dir() {
        return dir;
    }

    /** Starts a single member and waits until it is ready. */
    public ServerProcess startFresh(ServerProgram program) {
        return startCluster(program, 1).get(0);
    }

    /** Starts a cluster and waits until all members are ready. */
    public List<ServerProcess> startCluster(ServerProgram program, int members) {
        List<Ports> ports = Stream.generate(Ports::free).limit(members).toList();
        // No member becomes ready before a quorum has started.
        List<ServerProcess> all = MemberConfig.initialMembers(ports).stream()
                .map(config -> startNewMember(program, config))
                .toList();
        all.forEach(ServerProcess::awaitReady);
        return all;
    }

    /** Restarts a stopped server with the same data and ports. */
    public ServerProcess restart(ServerProcess stopped) {
        ServerProcess server = launch(stopped.program(), stopped.dir(), stopped.config());
        server.awaitReady();
        return server;
    }

    /** Starts a member in a new directory, without waiting until it is ready. */
    private ServerProcess startNewMember(ServerProgram program, MemberConfig config) {
        return launch(program, dir.resolve(program.name() + "-" + started++), config);
    }

    private ServerProcess launch(ServerProgram program, Path serverDir, MemberConfig config) {
        synchronized (running) {
            checkOpen();
            try {
                ServerProcess server = new ServerProcess(program, serverDir, config, quotaBytes);
                running.add(server);
                return server;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    public void stop(ServerProcess server) {
        server.close();
        synchronized (running) {
            running.remove(server);
        }
    }

    public Loads loads(ServerProcess server, KeySpace keys, int valueBytes) {
        return loads(server, connections, keys, valueBytes);
    }

    public Loads loads(ServerProcess server, int connections, KeySpace keys, int valueBytes) {
        return new Loads(LoadTarget.of(client, server.endpoint(), connections, server.pid()), keys, valueBytes);
    }

    /** Returns the member that reports itself as leader. */
    public ServerProcess leaderOf(List<ServerProcess> cluster) {
        for (int attempt = 0; attempt < LEADER_ATTEMPTS; attempt++) {
            for (ServerProcess member : cluster) {
                if (isLeader(member)) {
                    return member;
                }
            }
            Pause.millis(LEADER_PAUSE_MILLIS);
        }
        throw new IllegalStateException(
                "no leader in the cluster of " + cluster.get(0).program().name());
    }

    private boolean isLeader(ServerProcess member) {
        try {
            return new Driver(LoadTarget.of(client, member.endpoint(), 1, 0))
                    .admin(STATUS_TIMEOUT)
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

    /** Stops all servers and deletes their data. */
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

    /** Like {@link #stopAll}, but does not wait for leadership transfers and flushes. */
    public void killAll() {
        synchronized (running) {
            running.forEach(ServerProcess::kill);
        }
        stopAll();
    }

    /** Throws if the JVM is exiting, which stops the servers in the middle of a measurement. */
    public void checkOpen() {
        synchronized (running) {
            if (closing) {
                throw new IllegalStateException("the measurement is being stopped");
            }
        }
    }

    /** Prints a progress line to standard error. */
    public static void progress(String line) {
        System.err.println(line);
    }

    private void clear() {
        synchronized (running) {
            closing = true;
        }
        killAll();
        delete(dir);
    }

    @Override
    public void close() {
        clear();
        client.close();
        Runtime.getRuntime().removeShutdownHook(hook);
    }
}
