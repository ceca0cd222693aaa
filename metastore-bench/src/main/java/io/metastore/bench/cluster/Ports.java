package io.metastore.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** The loopback client and peer ports of a member. They stay the same across restarts. */
public record Ports(int client, int peer) {
    // Below the kernel's ephemeral range, from which another socket could take a port before the member binds it.
    private static final int FIRST = 12_000;
    private static final int COUNT = 20_000;
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

    public String peerUrl() {
        return "http://localhost:" + peer;
    }

    public static Ports free() {
        return new Ports(nextFree(), nextFree());
    }

    private static int nextFree() {
        for (int attempt = 1; ; attempt++) {
            int port = FIRST + NEXT.getAndIncrement() % COUNT;
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (BindException inUse) {
                if (attempt == COUNT) {
                    throw new UncheckedIOException(inUse);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
