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

    private static final int CHUNK_BYTES = 64 << 10;

    private final PeerNetwork network;
    private final int member;
    private final int listenerPort;
    private final ServerSocket serverSocket;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final AtomicInteger refused = new AtomicInteger();
    private volatile boolean shut;

    PeerProxy(PeerNetwork network, int member, int port, int listenerPort) throws IOException {
        this.network = network;
        this.member = member;
        this.listenerPort = listenerPort;
        this.serverSocket = new ServerSocket();
        serverSocket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        daemon("accept", this::accept);
    }

    /** Resets the connections that use one of these links in either direction. */
    void reset(Collection<Link> cut) {
        connections.stream()
                .filter(connection -> cut.contains(connection.requestLink))
                .forEach(connection -> {
                    connection.requestLink.countReset();
                    connection.disconnect();
                });
    }

    /** Closes all connections to the member, and refuses new ones until {@link #open}. */
    void shut() {
        refused.set(0);
        shut = true;
        connections.forEach(Connection::disconnect);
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
            serverSocket.close();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        connections.forEach(Connection::disconnect);
    }

    private void accept() {
        while (!serverSocket.isClosed()) {
            try {
                Socket caller = serverSocket.accept();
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
                connection.disconnect();
                return;
            }
            daemon("answers", () -> connection.pump(listener, caller, connection.responseLink));
            connection.pump(caller, listener, connection.requestLink);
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

    private void daemon(String role, Runnable task) {
        Thread thread = new Thread(task, "proxy-%d-%s".formatted(member, role));
        thread.setDaemon(true);
        thread.start();
    }

    /** A proxied connection. Requests use the link {@code requestLink}, and responses use {@code responseLink}. */
    private final class Connection {

        private final Socket caller;
        private final Socket listener;
        private final Link requestLink;
        private final Link responseLink;

        Connection(Socket caller, Socket listener, Link requestLink, Link responseLink) {
            this.caller = caller;
            this.listener = listener;
            this.requestLink = requestLink;
            this.responseLink = responseLink;
        }

        void pump(Socket source, Socket sink, Link link) {
            byte[] chunk = new byte[CHUNK_BYTES];
            try {
                source.setTcpNoDelay(true);
                InputStream in = source.getInputStream();
                OutputStream out = sink.getOutputStream();
                for (int size = in.read(chunk); size >= 0; size = in.read(chunk)) {
                    link.pass(size);
                    out.write(chunk, 0, size);
                }
            } catch (IOException broken) {
                // Any failure closes both sides of the connection.
            }
            disconnect();
        }

        void disconnect() {
            if (connections.remove(this)) {
                abort(caller);
                abort(listener);
            }
        }
    }
}
