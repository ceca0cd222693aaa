package io.metastore.server.standby;

import com.google.common.io.Closer;
import io.metastore.internal.remote.Endpoint;
import io.metastore.server.backup.store.Location;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the source is lost. It probes with plain TCP, so that no TLS setting, credential or missing quorum can
 * hide a server. It remembers the endpoints and the source's members in a file, so that a missing, mistyped or incomplete
 * flag cannot either. Thread-safe.
 */
final class SourceAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(SourceAddresses.class);

    /**
     * Covers one lost SYN packet. It must end before the kernel's own timeout, 3 s at the lowest {@code tcp_syn_retries},
     * which Java reports with the same exception as a refusal.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final Path file;
    private final List<String> configured;
    private volatile List<String> confirmed = List.of();

    SourceAddresses(Path dataDir, List<String> configured) {
        this.file = dataDir.resolve("member").resolve("standby-source");
        this.configured = configured;
    }

    /** Stores the configured endpoints. Unless {@code replace} is set, earlier ones take precedence. */
    synchronized void remember(boolean replace) throws IOException {
        if (replace || stored().isEmpty()) {
            store(configured);
        }
    }

    /** Stores the configured endpoints, which have reached the source, and the URLs that its members advertise. */
    void confirm(List<String> advertised) throws IOException {
        boolean local = configured.stream().flatMap(SourceAddresses::resolve).anyMatch(SourceAddresses::isLocal);
        List<String> known = stored();
        Stream<String> usable = advertised.stream()
                .filter(url -> known.contains(url) || resolve(url).anyMatch(address -> local || !isLocal(address)));
        confirmed = Stream.concat(configured.stream(), usable).distinct().toList();
        store(confirmed);
    }

    /** The URLs for the other members to store; empty until this member has followed the source. */
    List<String> confirmed() {
        return confirmed;
    }

    synchronized void store(List<String> urls) throws IOException {
        if (!urls.equals(stored())) {
            Location.of(file).write((String.join("\n", urls) + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    private static Stream<InetAddress> resolve(String url) {
        try {
            return Stream.of(InetAddress.getAllByName(Endpoint.parse(url, false).host()));
        } catch (UnknownHostException | IllegalArgumentException unusable) {
            LOG.debug("ignoring a URL of the source that is unusable at this site", unusable);
            return Stream.empty();
        }
    }

    private static boolean isLocal(InetAddress address) {
        return address.isLoopbackAddress() || address.isAnyLocalAddress();
    }

    /** Returns why the source may be running, or empty if every address refuses a connection. */
    Optional<String> signOfLife(Scope scope) {
        try (Closer sockets = Closer.create()) {
            Set<String> urls = new LinkedHashSet<>(configured);
            urls.addAll(stored());
            if (urls.isEmpty()) {
                return Optional.of("the leader runs without --standby-of, and does not know its address");
            }
            List<Attempt> attempts = new ArrayList<>();
            for (String url : urls) {
                Endpoint endpoint = Endpoint.parse(url, false);
                for (InetAddress address : InetAddress.getAllByName(endpoint.host())) {
                    SocketChannel socket = sockets.register(SocketChannel.open());
                    socket.configureBlocking(false);
                    attempts.add(new Attempt(url, new InetSocketAddress(address, endpoint.port()), socket));
                }
            }
            return firstNotRefused(attempts, scope);
        } catch (IOException | IllegalArgumentException failure) {
            return Optional.of("it cannot be probed: " + failure);
        }
    }

    private static Optional<String> firstNotRefused(List<Attempt> attempts, Scope scope) throws IOException {
        long start = System.nanoTime();
        for (long polls = TIMEOUT.dividedBy(Scope.POLL); polls > 0 && !attempts.isEmpty(); polls--) {
            for (Attempt attempt : List.copyOf(attempts)) {
                try {
                    if (attempt.isAccepted()) {
                        return Optional.of(attempt.url() + " accepts connections");
                    }
                } catch (ConnectException refused) {
                    if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                        return Optional.of(attempt.url() + " did not refuse the connection in time");
                    }
                    attempts.remove(attempt);
                } catch (SocketException unreachable) {
                    return Optional.of(
                            attempt.url() + " is unreachable, perhaps only from here: " + unreachable.getMessage());
                }
            }
            scope.sleep(Scope.POLL);
        }
        return attempts.stream().findFirst().map(silent -> silent.url() + " is silent, perhaps in a network partition");
    }

    private List<String> stored() throws IOException {
        return Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
    }

    private record Attempt(String url, InetSocketAddress address, SocketChannel socket) {
        boolean isAccepted() throws IOException {
            return socket.isConnectionPending() ? socket.finishConnect() : socket.connect(address);
        }
    }
}
