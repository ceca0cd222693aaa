package io.metastore.embedded.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;

/** A TCP proxy in front of one member, which can discard the responses on its open connections. */
public final class Relay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Socket> muted = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile URI target;
    private final AtomicBoolean mutesNext = new AtomicBoolean();

    public Relay(URI target) throws IOException {
        this.target = target;
        threads.submit(this::accept);
    }

    public String endpoint() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Forwards new connections to another address. */
    void redirect(URI other) {
        target = other;
    }

    public void muteNext() {
        mutesNext.set(true);
    }

    void mute() {
        muted.addAll(sockets);
    }

    void disconnect() throws IOException {
        for (Socket socket : List.copyOf(sockets)) {
            socket.close();
        }
    }

    private Void accept() throws IOException {
        while (true) {
            Socket client = listener.accept();
            Socket member = new Socket(target.getHost(), target.getPort());
            sockets.add(client);
            if (mutesNext.getAndSet(false)) {
                muted.add(client);
            }
            threads.submit(() -> copy(client, member));
            threads.submit(() -> copy(member, client));
        }
    }

    private Void copy(Socket from, Socket to) throws IOException {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            byte[] buffer = new byte[8192];
            for (int read; (read = from.getInputStream().read(buffer)) > 0; ) {
                if (!muted.contains(to)) {
                    to.getOutputStream().write(buffer, 0, read);
                }
            }
        }
        return null;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        disconnect();
        threads.shutdown();
    }
}
