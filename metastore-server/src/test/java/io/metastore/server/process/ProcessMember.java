package io.metastore.server.process;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A member in its own process on loopback: a real etcd or the packaged server. By default it forms a single-member
 * cluster.
 *
 * <p>It runs from {@link #start} until it is killed, is stopped or crashes. Every start uses the same arguments.
 * Processes are killed only by their own PID, and any that remain are killed when the tests finish.
 */
public final class ProcessMember implements AutoCloseable {

    private static final String READY = "ready to serve client requests";
    /** Begins the JVM's crash report after a failed assertion; see {@link Program#withAssertions}. */
    private static final String ASSERTION_FAILED = "Saw java.lang.AssertionError";

    private static final Duration START_TIMEOUT = Duration.ofSeconds(120);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(Process::destroyForcibly)));
    }

    private Program program;
    private final Path dataDir;
    private final Path log;
    private final int clientPort = FreePorts.next();
    private final int peerPort = FreePorts.next();
    private int advertisedPeerPort = peerPort;
    private String name = "m1";
    private String initialCluster;
    private String clusterState = "new";
    private String morePeerUrls = "";
    private @Nullable List<String> peerFlags;
    private long logOffsetAtStart;
    private String scheme = "http";
    private boolean tlsAndPlaintext;
    private String peerScheme = "http";
    private volatile @Nullable Process process;
    private Condition condition = Condition.selected();
    private volatile boolean paused;
    private @Nullable SslContext clientTls;

    /** With slow links, a proxy owns each advertised port, and the process listens on another one. */
    private final Map<Integer, Integer> listenPorts = new ConcurrentHashMap<>();

    private final List<TcpProxy> links = new ArrayList<>();

    /** The data directory must not be shared. The process's output goes to a file next to it. */
    public ProcessMember(Program program, Path dataDir) {
        this(program, dataDir, dataDir.resolveSibling(dataDir.getFileName() + ".log"));
    }

    public ProcessMember(Program program, Path dataDir, Path log) {
        this.program = program;
        this.dataDir = dataDir;
        this.log = log;
        this.initialCluster = name + "=" + peerUrl();
    }

    ProcessMember named(String newName) {
        this.name = newName;
        this.initialCluster = name + "=" + peerUrl();
        return this;
    }

    /** Uses the given program from the next start. */
    public ProcessMember runBy(Program other) {
        this.program = other;
        return this;
    }

    /** Advertises a peer port other than the one that the member listens on. */
    public ProcessMember advertising(int port) {
        this.advertisedPeerPort = port;
        this.initialCluster = name + "=" + peerUrl();
        return this;
    }

    /** Advertises a second peer URL from the next start. */
    ProcessMember alsoAdvertising(String url) {
        this.morePeerUrls = "," + url;
        return this;
    }

    ProcessMember inCluster(String initialMembers, String state) {
        this.initialCluster = initialMembers;
        this.clusterState = state;
        return this;
    }

    /** From the next start, the member joins the existing cluster if it has no data. */
    public ProcessMember joiningAgain() {
        this.clusterState = "existing";
        return this;
    }

    /** Sets {@code --initial-cluster-state} from the next start. */
    public ProcessMember inState(String state) {
        this.clusterState = state;
        return this;
    }

    /** Serves clients over TLS, with the certificates in the program's flags. */
    public ProcessMember secured() {
        scheme = "https";
        return this;
    }

    /** Serves both TLS and plaintext on the client port, with the certificates in the program's flags. */
    ProcessMember withTlsAndPlaintext() {
        tlsAndPlaintext = true;
        return this;
    }

    /** Uses peer TLS, with the certificates in the program's flags. */
    ProcessMember withPeerTls() {
        this.peerScheme = "https";
        this.initialCluster = name + "=" + peerUrl();
        return this;
    }

    /**
     * From the next start, these flags replace {@code --name}, {@code --listen-peer-urls} and the {@code --initial-*} flags.
     * {@link #peerUrl} and {@link #memberName} do not reflect them.
     */
    public ProcessMember withPeerFlags(List<String> flags) {
        peerFlags = List.copyOf(flags);
        return this;
    }

    public Condition condition() {
        return condition;
    }

    /** Overrides {@code -Dcondition}. Call it before the first start. */
    public ProcessMember under(Condition other) {
        condition = other;
        return this;
    }

    /** Requires certificates from clients and peers. The member and its {@link #channel} present the given one. */
    public ProcessMember withMutualTls(Path ca, Path certificate, Path key) {
        for (String prefix : List.of("--", "--peer-")) {
            program = program.withFlags(
                    prefix + "cert-file=" + certificate,
                    prefix + "key-file=" + key,
                    prefix + "trusted-ca-file=" + ca,
                    prefix + "client-cert-auth");
        }
        try {
            clientTls = GrpcSslContexts.forClient()
                    .trustManager(ca.toFile())
                    .keyManager(certificate.toFile(), key.toFile())
                    .build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return secured().withPeerTls();
    }

    /** Starts the process and waits until it serves. */
    public ProcessMember start() {
        launch();
        return awaitReady();
    }

    /** Waits until the process that was launched serves. */
    public ProcessMember awaitReady() {
        if (!Eventually.holds(START_TIMEOUT, () -> logFrom(logOffsetAtStart).contains(READY) || !isAlive())) {
            throw new NotReady(
                    "%s is not ready within %s; log tail:%n%s".formatted(program.name(), START_TIMEOUT, logTail()));
        }
        if (!isAlive()) {
            throw new NotReady("%s exited with %d before it was ready:%n%s"
                    .formatted(program.name(), exitCode(), logFrom(logOffsetAtStart)));
        }
        return this;
    }

    /** Thrown if a started process does not become ready. */
    public static final class NotReady extends AssertionError {

        private static final long serialVersionUID = 1L;

        NotReady(String message) {
            super(message);
        }
    }

    /** Starts a process that is expected to refuse to start, waits for its exit and returns its output. */
    public String startRefused() {
        launch();
        Eventually.await(
                START_TIMEOUT,
                () -> "%s exits; log tail:%n%s".formatted(program.name(), logTail()),
                () -> !isAlive() || logFrom(logOffsetAtStart).contains(READY));
        if (isAlive()) {
            throw new AssertionError(
                    "%s started but should have refused to:%n%s".formatted(program.name(), logFrom(logOffsetAtStart)));
        }
        if (exitCode() == 0) {
            throw new AssertionError(
                    "%s refused with exit code 0:%n%s".formatted(program.name(), logFrom(logOffsetAtStart)));
        }
        return logFrom(logOffsetAtStart);
    }

    /** Sends SIGKILL. */
    public void kill() {
        Process target = running();
        target.destroyForcibly();
        awaitExit(target);
        closeLinks();
    }

    /** Sends SIGTERM, waits for the exit and returns the exit code. */
    public int stop() {
        Process target = running();
        target.destroy();
        awaitExit(target);
        closeLinks();
        return target.exitValue();
    }

    /** Sends SIGSTOP. The suspended process keeps its sockets and its file lock. */
    public void pause() {
        paused = true;
        signal("STOP");
    }

    /** Sends SIGCONT. */
    public void resume() {
        paused = false;
        signal("CONT");
    }

    /** Sends SIGQUIT, so that the JVM writes a thread dump to the member's log and continues. */
    public void dumpThreads() {
        signal("QUIT");
    }

    /** Whether the member has become ready since its last start. */
    public boolean hasBeenReady() {
        return logOfThisStart().contains(READY);
    }

    public boolean isAlive() {
        return process != null && process.isAlive();
    }

    public int exitCode() {
        return running().exitValue();
    }

    public long pid() {
        return running().pid();
    }

    public Path dataDir() {
        return dataDir;
    }

    public Program program() {
        return program;
    }

    /** host:port of the client listener. */
    public String endpoint() {
        return "127.0.0.1:" + clientPort;
    }

    public String clientUrl() {
        return scheme + "://" + endpoint();
    }

    /** Returns the advertised peer URL. */
    public String peerUrl() {
        return peerScheme + "://127.0.0.1:" + advertisedPeerPort;
    }

    /** The port of the peer listener. */
    public int peerPort() {
        return peerPort;
    }

    public String memberName() {
        return name;
    }

    /** A new channel to the client listener, without retries and bypassing a slow link; the caller closes it. */
    public ManagedChannel channel() {
        return channelBuilder().build();
    }

    /** Returns a builder with the settings of {@link #channel}. */
    public NettyChannelBuilder channelBuilder() {
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress("127.0.0.1", listenPort(clientPort))
                .disableRetry()
                .maxInboundMessageSize(256 << 20);
        return clientTls == null ? builder.usePlaintext() : builder.sslContext(clientTls);
    }

    private int listenPort(int advertised) {
        return condition.link().isEmpty()
                ? advertised
                : listenPorts.computeIfAbsent(advertised, any -> FreePorts.next());
    }

    /** Closes the proxies, so that the ports of a member that is down refuse connections. */
    private void closeLinks() {
        links.forEach(TcpProxy::close);
        links.clear();
    }

    /** Returns the process's output since its last start. */
    public String logOfThisStart() {
        return logFrom(logOffsetAtStart);
    }

    /** Returns the number of snapshots that the process has logged since its last start. */
    public int snapshotsTaken() {
        return (int) logOfThisStart()
                .lines()
                .filter(line -> line.contains(program.isMetaStore() ? "snapshot taken" : "saved snapshot"))
                .count();
    }

    /** Returns the process's output across all starts. */
    public String log() {
        return logFrom(0);
    }

    public String logTail() {
        List<String> lines = log().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 40), lines.size()));
    }

    /** Kills the process and fails if MetaStore has failed an assertion or leaked a secret, so that every test checks both. */
    @Override
    public void close() {
        if (isAlive()) {
            kill();
        }
        closeLinks();
        if (program.isMetaStore()) {
            requireNoFailedAssertion();
            List<String> leaks = new ArrayList<>(Leaks.inLog(log()));
            if (logOfThisStart().contains(READY) && Files.isDirectory(dataDir)) {
                leaks.addAll(Leaks.byMode(dataDir));
            }
            if (!leaks.isEmpty()) {
                throw new AssertionError(String.join("\n", leaks));
            }
        }
    }

    private void requireNoFailedAssertion() {
        String output = log();
        int report = output.indexOf(ASSERTION_FAILED);
        if (report >= 0) {
            List<String> frames = output.substring(report)
                    .lines()
                    .filter(line -> line.matches("[jJ] .*"))
                    .limit(20)
                    .toList();
            throw new AssertionError(
                    "%s failed an assertion; %s has the report:%n%s".formatted(name, log, String.join("\n", frames)));
        }
    }

    /** Starts the process without waiting for it to become ready. */
    public void launch() {
        logOffsetAtStart = logSize();
        if (isAlive()) {
            throw new IllegalStateException(program.name() + " is already running with PID " + pid());
        }
        try {
            spawn(condition.applyTo(program));
            if (links.isEmpty() && condition.link().isPresent()) {
                for (int port : List.of(clientPort, peerPort)) {
                    links.add(new TcpProxy(
                            port, listenPort(port), condition.link().get()));
                }
            }
            if (condition == Condition.CPU_QUOTA) {
                paused = false;
                CpuQuota.throttle(running(), () -> paused);
            }
            if (condition == Condition.BUSY_NEIGHBOURS) {
                BusyNeighbours.runBeside(running());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + program.command(), e);
        }
    }

    private void spawn(Program effective) throws IOException {
        String listen = "://127.0.0.1:" + listenPort(clientPort);
        List<String> command = new ArrayList<>(effective.command());
        command.addAll(List.of(
                "--data-dir=" + dataDir,
                "--listen-client-urls=" + scheme + listen + (tlsAndPlaintext ? ",https" + listen : ""),
                "--advertise-client-urls=" + clientUrl()));
        command.addAll(peerFlags == null ? defaultPeerFlags() : peerFlags);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        // Inherit only PATH, to prove that the server needs no other variable.
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(effective.environment());
        Files.createDirectories(log.getParent());
        Process started = builder.start();
        RUNNING.add(started);
        started.onExit().thenAccept(RUNNING::remove);
        process = started;
    }

    private List<String> defaultPeerFlags() {
        return List.of(
                "--name=" + name,
                "--listen-peer-urls=" + peerScheme + "://127.0.0.1:" + listenPort(peerPort),
                "--initial-advertise-peer-urls=" + peerUrl() + morePeerUrls,
                "--initial-cluster=" + initialCluster,
                "--initial-cluster-state=" + clusterState);
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException(program.name() + " was never started");
        }
        return process;
    }

    void signal(String name) {
        try {
            int exit = new ProcessBuilder("kill", "-" + name, Long.toString(pid()))
                    .inheritIO()
                    .start()
                    .waitFor();
            if (exit != 0) {
                throw new AssertionError("kill -%s %d: exit code %d".formatted(name, pid(), exit));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    /** Waits for the process to exit by itself. Returns false on timeout. */
    public boolean exitsWithin(Duration timeout) {
        return Eventually.holds(timeout, () -> !isAlive());
    }

    private void awaitExit(Process target) {
        try {
            if (!target.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("%s (%d) did not exit within %s:%n%s"
                        .formatted(program.name(), target.pid(), STOP_TIMEOUT, logTail()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    private long logSize() {
        try {
            return Files.exists(log) ? Files.size(log) : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String logFrom(long offset) {
        if (!Files.exists(log)) {
            return "";
        }
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
            byte[] logBytes = new byte[(int) Math.max(0, file.length() - offset)];
            file.seek(offset);
            file.readFully(logBytes);
            return new String(logBytes, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
