package io.metastore.server.internal.features.standby.source;

import io.metastore.api.rpc.Member;
import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the endpoints and the source's members in a file, so that a missing, mistyped or incomplete flag cannot hide
 * a running source. Thread-safe.
 */
public final class SourceAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(SourceAddresses.class);

    private static final String PEER = "peer ";

    public static final class NoneKnown extends IOException {
        NoneKnown() {
            super("the member runs without --standby-of, and does not know its address");
        }
    }

    private final Path file;
    private final List<String> configured;
    private volatile List<String> confirmed = List.of();

    public SourceAddresses(Path dataDir, List<String> configured) {
        this.file = dataDir.resolve("member").resolve("standby-source");
        this.configured = configured;
    }

    /** Stores the configured endpoints. Unless {@code replace} is set, earlier ones take precedence. */
    public synchronized void remember(boolean replace) throws IOException {
        if (replace || stored().isEmpty()) {
            store(configured);
        }
    }

    /** Stores the configured endpoints, which have reached the source, and the URLs that its members advertise. */
    public void confirm(List<Member> members) throws IOException {
        boolean local = configured.stream().flatMap(SourceAddresses::resolve).anyMatch(SourceAddresses::isLocal);
        List<String> known = stored();
        Stream<String> usable = members.stream()
                .flatMap(member -> Stream.concat(
                        member.getClientURLsList().stream(),
                        member.getPeerURLsList().stream().map(PEER::concat)))
                .filter(line ->
                        known.contains(line) || resolve(urlOf(line)).anyMatch(address -> local || !isLocal(address)));
        confirmed = Stream.concat(configured.stream(), usable).distinct().toList();
        store(confirmed);
    }

    /** The lines for the other members to store; empty until this member has followed the source. */
    public List<String> confirmed() {
        return confirmed;
    }

    public synchronized void store(List<String> lines) throws IOException {
        if (!lines.equals(stored())) {
            Location.of(file).write((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    private static String urlOf(String line) {
        return line.startsWith(PEER) ? line.substring(PEER.length()) : line;
    }

    private static Stream<InetSocketAddress> resolve(String url) {
        try {
            return PortProbe.resolve(url).stream();
        } catch (UnknownHostException | IllegalArgumentException unusable) {
            LOG.debug("ignoring a URL of the source that is unusable at this site", unusable);
            return Stream.empty();
        }
    }

    private static boolean isLocal(InetSocketAddress socket) {
        return socket.getAddress().isLoopbackAddress() || socket.getAddress().isAnyLocalAddress();
    }

    /**
     * Describes the first address that accepts a connection, or else all that could not be checked. Empty if all refuse.
     *
     * @param ownUrls those of the standby's members, which may have the same peer URLs as the source's
     */
    public List<String> probe(List<String> ownUrls, Scope scope) throws IOException {
        List<String> clientUrls = clientUrls();
        if (clientUrls.isEmpty()) {
            throw new NoneKnown();
        }
        List<InetSocketAddress> own =
                ownUrls.stream().flatMap(SourceAddresses::resolve).toList();
        Stream<String> peerUrls = stored().stream()
                .filter(line -> line.startsWith(PEER))
                .map(SourceAddresses::urlOf)
                .filter(url -> resolve(url).noneMatch(own::contains));
        return PortProbe.run(Stream.concat(clientUrls.stream(), peerUrls).toList(), scope).stream()
                .map(PortProbe.Finding::toString)
                .distinct()
                .toList();
    }

    public List<String> clientUrls() throws IOException {
        return Stream.concat(configured.stream(), stored().stream())
                .filter(line -> !line.startsWith(PEER))
                .distinct()
                .toList();
    }

    private List<String> stored() throws IOException {
        return Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
    }
}
