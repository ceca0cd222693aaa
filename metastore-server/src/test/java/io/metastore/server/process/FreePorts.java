package io.metastore.server.process;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates free loopback ports below the kernel's ephemeral range, so that no outgoing connection takes the port of a
 * restarting member. A lock on the port's byte of a shared file keeps concurrent test JVMs from taking it, until this one exits.
 */
public final class FreePorts {

    private static final int FIRST = 12_000;
    /** The scripts of CI use the ports above. */
    private static final int END = 28_000;

    private static final FileChannel LOCKS = openLocks();
    private static final Set<Integer> TAKEN = ConcurrentHashMap.newKeySet();

    private FreePorts() {}

    public static int next() {
        for (int attempt = 0; attempt < 10_000; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST, END);
            if (TAKEN.add(port) && isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no free loopback port in [%d, %d)".formatted(FIRST, END));
    }

    private static FileChannel openLocks() {
        try {
            // Not java.io.tmpdir, which differs between runs.
            return FileChannel.open(
                    Path.of("/tmp/metastore-test-ports-" + System.getProperty("user.name")), CREATE, WRITE);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static boolean isFree(int port) {
        // A process that another test is starting may hold a copy of the socket, so it must not listen.
        try (Socket socket = new Socket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return LOCKS.tryLock(port, 1, false) != null;
        } catch (IOException inUse) {
            return false;
        }
    }
}
