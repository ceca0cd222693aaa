package io.metastore.server.internal.services.grpc;

import io.metastore.server.config.Listener;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.BindException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * Holds the ports of listeners while a member starts. Until {@link #listen}, the sockets are only bound: no other server can
 * take the ports, and clients are refused at once and try another member. Not thread-safe.
 */
public final class AddressReservation implements AutoCloseable {
    private final List<Listener> listeners;
    private final List<SocketChannel> sockets = new ArrayList<>();
    private final IdentityHashMap<Listener, ListeningPort> listening = new IdentityHashMap<>();
    private final boolean reusePort;

    private AddressReservation(List<Listener> listeners, boolean reusePort) {
        this.reusePort = reusePort;
        this.listeners = List.copyOf(listeners);
    }

    /**
     * Reserves every port, and checks that every Unix domain socket can be created.
     *
     * @throws IOException if an address cannot be bound; nothing is left open then
     */
    public static AddressReservation of(List<Listener> listeners, boolean reusePort) throws IOException {
        AddressReservation reservation = new AddressReservation(listeners, reusePort);
        for (Listener listener : listeners) {
            try {
                if (listener.address() instanceof UnixDomainSocketAddress file) {
                    checkSocketFile(file);
                } else {
                    reservation.reservePort(listener.address());
                }
            } catch (IOException | UnresolvedAddressException | UnsupportedAddressTypeException failure) {
                reservation.close();
                throw bindFailure(listener, failure);
            }
        }
        return reservation;
    }

    private static IOException bindFailure(Listener listener, Exception failure) {
        String reason = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        return new IOException("Failed to bind to address " + listener.address() + ": " + reason, failure);
    }

    private void reservePort(SocketAddress address) throws IOException {
        SocketChannel socket = SocketChannel.open();
        sockets.add(socket);
        if (reusePort) {
            socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
        }
        try {
            socket.bind(address);
        } catch (BindException inUse) {
            // Connections of the previous run may be in TIME_WAIT. While SO_REUSEADDR is set, the port is not
            // exclusive.
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            socket.bind(address);
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, false);
        }
    }

    private static void checkSocketFile(UnixDomainSocketAddress file) throws IOException {
        if (ListenSocket.socketExists(file.getPath())) {
            return; // the listener replaces a stale socket file
        }
        try (SocketChannel socket = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            socket.bind(file);
            Files.delete(file.getPath());
        }
    }

    public List<Listener> listeners() {
        return listeners;
    }

    /** Makes new TCP connections wait for the server. A refused gRPC client would back off for a second or more. Idempotent. */
    public void listen() throws IOException {
        unbind();
        for (Listener listener : listeners) {
            if (!(listener.address() instanceof UnixDomainSocketAddress) && !listening.containsKey(listener)) {
                try {
                    listening.put(listener, ListeningPort.open(listener.address(), reusePort, Epoll.isAvailable()));
                } catch (IOException failure) {
                    throw bindFailure(listener, failure);
                }
            }
        }
    }

    /**
     * Accepts connections while a member waits for a quorum, because a TCP probe may have to pass before the next member is
     * started. Beside a leader it refuses them, because its clients have another member to go to.
     */
    public void awaitsQuorum(boolean awaits) throws IOException {
        if (awaits) {
            listen();
        } else {
            refuse();
        }
    }

    /** Undoes {@link #listen}, and resets the connections that wait. Idempotent. */
    private void refuse() throws IOException {
        for (Listener listener : listeners) {
            ListeningPort port = listening.remove(listener);
            if (port != null) {
                port.close();
                try {
                    reservePort(listener.address());
                } catch (BindException inUse) {
                    // A process that the application is starting still holds the socket. The server binds the port
                    // later.
                    sockets.remove(sockets.size() - 1).close();
                }
            }
        }
    }

    /** Returns the socket for one of {@link #listeners}, which the caller must bind at once. */
    ListenSocket release(Listener listener) throws IOException {
        unbind();
        ListeningPort port = listening.get(listener);
        return port == null
                ? ListenSocket.of(listener.address(), Epoll.isAvailable())
                : new ListenSocket(listener.address(), null, port::toChannel, Epoll.isAvailable());
    }

    @Override
    public void close() throws IOException {
        unbind();
        for (ListeningPort port : listening.values()) {
            port.close();
        }
    }

    private void unbind() throws IOException {
        while (!sockets.isEmpty()) {
            try (SocketChannel socket = sockets.remove(0)) {
                // A process that the application is starting holds a copy of the socket, which must not block a bind.
                socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            }
        }
    }
}
