package io.metastore.server.process.faults;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collection;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A proxy in front of one member's peer listener. It forwards each direction of a connection according to the state of
 * the corresponding link. It uses one accept thread, and one thread per direction of each connection.
 */
final class PeerProxy implements AutoCloseable {

    private static final int PIECE_BYTES = 64 << 10;

    private final PeerNetwork network;
    private final int member;
    private final int listenerPort;
    private final ServerSocket door;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final AtomicInteger refused = new AtomicInteger();
    private volatile boolean shut;

    PeerProxy(PeerNetwork network, int member, int port, int listenerPort) throws IOException {
        this.network = network;
        this.member = member;
        this.listenerPort = listenerPort;
        this.door = new ServerSocket();
        door.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        daemon("accept", this::accept);
    }

    /** Resets the connections that use one of these links in either direction. */
    void reset(Collection<Link> cut) {
        connections.stream()
                .filter(connection -> cut.contains(connection.there))
                .forEach(connection -> {
                    connection.there.countReset();
                    connection.end();
                });
    }

    /** Closes all connections to the member, and refuses new ones until {@link #open}. */
    void shut() {
        refused.set(0);
        shut = true;
        connections.forEach(Connection::end);
    }

    void open() {
        shut = false;
    }

    /** Returns the number of connections refused since the last {@link #shut}. */
    int refused() {
        return refused.get();
    }

    @Override
    public void close() {
        try {
            door.close();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        connections.forEach(Connection::end);
    }

    private void accept() {
        while (!door.isClosed()) {
            try {
                Socket caller = door.accept();
                daemon("call", () -> serve(caller));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void serve(Socket caller) {
        try {
            OptionalInt callerIndex = network.callerFrom(caller.getPort(), caller.getLocalPort());
            if (callerIndex.isEmpty()
                    || !network.link(callerIndex.getAsInt(), member).admits()) {
                abort(caller);
                return;
            }
            Socket listener = new Socket(InetAddress.getLoopbackAddress(), listenerPort);
            Connection connection = new Connection(
                    caller,
                    listener,
                    network.link(callerIndex.getAsInt(), member),
                    network.link(member, callerIndex.getAsInt()));
            connections.add(connection);
            if (shut) { // checked after the add, to avoid a race with shut()
                refused.incrementAndGet();
                connection.end();
                return;
            }
            daemon("answers", () -> connection.pump(listener, caller, connection.back));
            connection.pump(caller, listener, connection.there);
        } catch (IOException notReached) {
            abort(caller);
        }
    }

    /** Closes the socket with a TCP reset. */
    private static void abort(Socket socket) {
        try {
            socket.setSoLinger(true, 0);
            socket.close();
        } catch (IOException closedAlready) {
            // The socket is already closed.
        }
    }

    private void daemon(String what, Runnable task) {
        Thread thread = new Thread(task, "proxy-%d-%s".formatted(member, what));
        thread.setDaemon(true);
        thread.start();
    }

    /** A proxied connection. Requests use the link {@code there}, and responses use {@code back}. */
    private final class Connection {

        private final Socket caller;
        private final Socket listener;
        private final Link there;
        private final Link back;

        Connection(Socket caller, Socket listener, Link there, Link back) {
            this.caller = caller;
            this.listener = listener;
            this.there = there;
            this.back = back;
        }

        void pump(Socket source, Socket sink, Link link) {
            byte[] piece = new byte[PIECE_BYTES];
            try {
                source.setTcpNoDelay(true);
                InputStream in = source.getInputStream();
                OutputStream out = sink.getOutputStream();
                for (int size = in.read(piece); size >= 0; size = in.read(piece)) {
                    link.pass(size);
                    out.write(piece, 0, size);
                }
            } catch (IOException broken) {
                // Any failure closes both sides of the connection.
            }
            end();
        }

        void end() {
            if (connections.remove(this)) {
                abort(caller);
                abort(listener);
            }
        }
    }
}
