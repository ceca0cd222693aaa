package io.metastore.server.internal.features.standby.source;

import com.google.common.io.Closer;
import io.metastore.internal.remote.Endpoint;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Looks for a server with plain TCP, so that no TLS setting, credential or missing quorum can hide it. */
public final class PortProbe {
    /**
     * Covers one lost SYN packet. It must end before the kernel's own timeout, 3 s at the lowest {@code tcp_syn_retries},
     * which Java reports with the same exception as a refusal.
     */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Members send their findings as text, so all releases must use this reason. */
    public static final String ACCEPTS = "accepts connections";

    private PortProbe() {}

    /** An address that did not refuse the connection. */
    record Finding(String url, String reason) {
        @Override
        public String toString() {
            return url + " " + reason;
        }
    }

    /** Probes all addresses of the URLs at once, until one accepts the connection. */
    static List<Finding> run(Collection<String> urls, Scope scope) throws IOException {
        List<Finding> findings = new ArrayList<>();
        try (Closer sockets = Closer.create()) {
            List<Attempt> pending = new ArrayList<>();
            for (String url : urls) {
                try {
                    for (InetSocketAddress address : resolve(url)) {
                        SocketChannel socket = sockets.register(SocketChannel.open());
                        socket.configureBlocking(false);
                        pending.add(new Attempt(url, address, socket));
                    }
                } catch (UnknownHostException | IllegalArgumentException unusable) {
                    findings.add(new Finding(url, "cannot be probed: " + unusable));
                }
            }
            long start = System.nanoTime();
            for (long polls = TIMEOUT.dividedBy(Scope.POLL); polls > 0 && !pending.isEmpty(); polls--) {
                for (Attempt attempt : List.copyOf(pending)) {
                    try {
                        if (attempt.isAccepted()) {
                            return List.of(new Finding(attempt.url(), ACCEPTS));
                        }
                    } catch (ConnectException refused) {
                        pending.remove(attempt);
                        if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                            findings.add(attempt.doubt("did not refuse the connection in time"));
                        }
                    } catch (SocketException | IllegalArgumentException unreachable) {
                        pending.remove(attempt);
                        findings.add(attempt.doubt("is unreachable, perhaps only from here: " + unreachable));
                    }
                }
                scope.sleep(Scope.POLL);
            }
            pending.forEach(silent -> findings.add(silent.doubt("is silent, perhaps in a network partition")));
        }
        return List.copyOf(findings);
    }

    static List<InetSocketAddress> resolve(String url) throws UnknownHostException {
        Endpoint endpoint = Endpoint.parse(url, false);
        return Stream.of(InetAddress.getAllByName(endpoint.host()))
                .map(address -> new InetSocketAddress(address, endpoint.port()))
                .toList();
    }

    private record Attempt(String url, InetSocketAddress address, SocketChannel socket) {
        boolean isAccepted() throws IOException {
            return socket.isConnectionPending() ? socket.finishConnect() : socket.connect(address);
        }

        Finding doubt(String reason) {
            return new Finding(url, reason);
        }
    }
}
