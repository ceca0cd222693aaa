package io.metastore.server.process.faults;

import io.metastore.server.process.FreePorts;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.TcpProxy;
import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * All links between members. Each member advertises a proxy in front of its peer listener. Members are numbered in the
 * order of the {@link #proxyOf} calls.
 */
final class PeerNetwork implements AutoCloseable {

    private static final int BIND_ATTEMPTS = 10;

    /** The links that a connection's two directions use. */
    private record Route(Link requests, Link responses) implements TcpProxy.Filter {
        @Override
        public boolean request(byte[] chunk) throws IOException {
            requests.pass(chunk.length);
            return true;
        }

        @Override
        public boolean response(byte[] chunk) throws IOException {
            responses.pass(chunk.length);
            return true;
        }
    }

    private final List<ProcessMember> members = new CopyOnWriteArrayList<>();
    private final List<TcpProxy> proxies = new ArrayList<>();
    private final Map<Long, Link> links = new HashMap<>();

    /** Starts a proxy in front of the member and returns its port. */
    synchronized int proxyOf(ProcessMember member) {
        int index = members.size();
        BindException taken = null;
        for (int attempt = 0; attempt < BIND_ATTEMPTS; attempt++) {
            int port = FreePorts.next();
            try {
                proxies.add(new TcpProxy(new ServerSocket(), port, member.peerPort(), caller -> route(caller, index)));
                members.add(member);
                return port;
            } catch (BindException inUse) {
                // A process just forked for another cluster holds this JVM's sockets until it calls exec.
                taken = inUse;
            } catch (IOException e) {
                throw new AssertionError("cannot start a proxy for " + member.memberName(), e);
            }
        }
        throw new AssertionError("no free port for the proxy of " + member.memberName(), taken);
    }

    /** Refuses a caller that is no member, or whose link is cut. */
    private Route route(Socket caller, int member) throws IOException {
        caller.setSoLinger(true, 0); // closing sends a TCP reset
        OptionalInt from = callerFrom(caller.getPort(), caller.getLocalPort());
        if (from.isEmpty() || !link(from.getAsInt(), member).admits()) {
            throw new IOException("refused");
        }
        return new Route(link(from.getAsInt(), member), link(member, from.getAsInt()));
    }

    /** Chooses the connections whose requests use the link. */
    static Predicate<TcpProxy.Filter> over(Link link) {
        return filter -> filter instanceof Route route && route.requests == link;
    }

    synchronized TcpProxy proxy(int member) {
        return proxies.get(member);
    }

    synchronized Link link(int from, int to) {
        return links.computeIfAbsent(from * 1_000L + to, key -> new Link(from, to));
    }

    /** Returns the member's outbound links. */
    List<Link> outOf(int member) {
        return peers(member).stream().map(other -> link(member, other)).toList();
    }

    /** Returns the member's inbound links. */
    List<Link> into(int member) {
        return peers(member).stream().map(other -> link(other, member)).toList();
    }

    /** Returns the inbound and outbound links of these members. */
    List<Link> around(Set<Integer> group) {
        return where(link -> group.contains(link.from()) || group.contains(link.to()));
    }

    /** The links from one side to the other, and back. */
    List<Link> between(Set<Integer> side, Set<Integer> other) {
        return where(link -> (side.contains(link.from()) && other.contains(link.to()))
                || (other.contains(link.from()) && side.contains(link.to())));
    }

    /** The links between the first {@code size} members, except those between neighbours in a ring. */
    List<Link> acrossTheRing(int size) {
        return where(link -> Math.max(link.from(), link.to()) < size
                && (link.from() + 1) % size != link.to()
                && (link.to() + 1) % size != link.from());
    }

    private List<Link> where(Predicate<Link> chosen) {
        return all().stream().filter(chosen).toList();
    }

    List<Link> all() {
        List<Link> all = new ArrayList<>();
        for (int i = 0; i < members.size(); i++) {
            all.addAll(outOf(i));
        }
        return all;
    }

    /** Sets the state of the links. Cutting a link resets its connections. */
    void set(Collection<Link> changed, Link.State state, Duration delay) {
        changed.forEach(link -> link.setState(state, delay));
        if (state == Link.State.CUT) {
            changed.forEach(link -> link.countResets(proxy(link.to()).disconnect(over(link))));
        }
    }

    void heal() {
        set(all(), Link.State.OPEN, Duration.ZERO);
        proxies.forEach(TcpProxy::open);
    }

    /** Returns the index of the member that opened the connection between these ports. */
    OptionalInt callerFrom(int localPort, int remotePort) throws IOException {
        List<Long> running = members.stream()
                .filter(ProcessMember::isAlive)
                .map(ProcessMember::pid)
                .toList();
        OptionalLong owner = SocketOwner.of(localPort, remotePort, running);
        for (int i = 0; owner.isPresent() && i < members.size(); i++) {
            if (members.get(i).isAlive() && members.get(i).pid() == owner.getAsLong()) {
                return OptionalInt.of(i);
            }
        }
        return OptionalInt.empty();
    }

    @Override
    public void close() {
        heal();
        proxies.forEach(TcpProxy::close);
    }

    private List<Integer> peers(int member) {
        List<Integer> peers = new ArrayList<>();
        for (int i = 0; i < members.size(); i++) {
            if (i != member) {
                peers.add(i);
            }
        }
        return peers;
    }
}
