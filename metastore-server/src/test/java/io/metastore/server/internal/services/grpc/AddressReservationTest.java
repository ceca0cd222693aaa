package io.metastore.server.internal.services.grpc;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.config.Listener;
import io.metastore.server.process.FreePorts;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class AddressReservationTest {

    /** A new child process holds a copy of every socket for a moment, so closing a socket may not free its port. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void handsOverPortWhileApplicationStartsProcesses() throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        FutureTask<?> processes = new FutureTask<>(() -> {
            while (!done.get()) {
                new ProcessBuilder("true").start().waitFor();
            }
            return null;
        });
        new Thread(processes).start();
        try {
            for (int i = 0; i < 200; i++) {
                var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
                var listener = new Listener(address, true, false, Listener.Traffic.GRPC);
                try (AddressReservation reservation = AddressReservation.of(List.of(listener), false)) {
                    Thread.sleep(1);
                    assertThatCode(reservation::listen).doesNotThrowAnyException();
                }
            }
        } finally {
            done.set(true);
            processes.get();
        }
    }

    @Test
    void acceptsConnectionsOnlyWhileAwaitingAQuorum() throws Exception {
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
        var listener = new Listener(address, true, false, Listener.Traffic.GRPC);
        try (AddressReservation reservation = AddressReservation.of(List.of(listener), false)) {
            for (int round = 0; round < 2; round++) {
                reservation.awaitsQuorum(true);
                SocketChannel.open(address).close();

                reservation.awaitsQuorum(false);
                assertThatThrownBy(() -> SocketChannel.open(address).close()).isInstanceOf(ConnectException.class);
            }
        }
    }
}
