package io.metastore.server.grpc;

import io.metastore.server.config.Listener;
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
import java.util.List;

/**
 * Holds the ports of listeners while a member starts. The sockets are bound but do not listen: no other server can take the
 * ports, and clients are refused at once and try another member. Close it just before the listeners bind. Not thread-safe.
 */
public final class AddressReservation implements AutoCloseable {
    private final List<Listener> listeners;
    private final List<SocketChannel> sockets = new ArrayList<>();

    private AddressReservation(List<Listener> listeners) {
        this.listeners = List.copyOf(listeners);
    }

    /**
     * Reserves every port, and checks that every Unix domain socket can be created.
     *
     * @throws IOException if an address cannot be bound; nothing is left open then
     */
    public static AddressReservation of(List<Listener> listeners, boolean reusePort) throws IOException {
        AddressReservation reservation = new AddressReservation(listeners);
        for (Listener listener : listeners) {
            try {
                if (listener.address() instanceof UnixDomainSocketAddress file) {
                    checkSocketFile(file);
                } else {
                    reservation.reservePort(listener.address(), reusePort);
                }
            } catch (IOException | UnresolvedAddressException | UnsupportedAddressTypeException failure) {
                reservation.close();
                String reason = failure.getMessage() == null ? failure.toString() : failure.getMessage();
                throw new IOException("Failed to bind to address " + listener.address() + ": " + reason, failure);
            }
        }
        return reservation;
    }

    private void reservePort(SocketAddress address, boolean reusePort) throws IOException {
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

    @Override
    public void close() throws IOException {
        for (SocketChannel socket : sockets) {
            socket.close();
        }
    }
}
