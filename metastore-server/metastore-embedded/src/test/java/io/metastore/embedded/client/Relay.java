package io.metastore.embedded.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP proxy in front of one member, which can slow the link, or discard the responses on its open connections. */
public final class Relay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Socket> muted = ConcurrentHashMap.newKeySet();
    private final Map<Socket, CompletableFuture<Void>> held = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile URI target;
    private final AtomicBoolean mutesNext = new AtomicBoolean();

    private final AtomicInteger accepted = new AtomicInteger();
    private final Duration delay;
    private volatile double bytesPerSecond;

    private record Chunk(byte[] bytes, long arrivalNanos) {}

    public Relay(URI target) throws IOException {
        this(target, Duration.ZERO, Double.POSITIVE_INFINITY);
    }

    /** The delay and the bandwidth apply to each direction, and all connections share the bandwidth. */
    Relay(URI target, Duration delay, double bytesPerSecond) throws IOException {
        this.delay = delay;
        this.bytesPerSecond = bytesPerSecond;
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

    void limitTo(double bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    public void muteNext() {
        mutesNext.set(true);
    }

    void mute() {
        muted.addAll(sockets);
    }

    /** Delays what clients send on the open connections, until the result is completed. */
    CompletableFuture<Void> holdRequests() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        sockets.forEach(socket -> held.put(socket, released));
        return released;
    }

    void disconnect() throws IOException {
        for (Socket socket : List.copyOf(sockets)) {
            socket.close();
        }
    }

    int connections() {
        return accepted.get();
    }

    private Void accept() throws IOException {
        AtomicLong upstream = new AtomicLong(System.nanoTime());
        AtomicLong downstream = new AtomicLong(System.nanoTime());
        while (true) {
            Socket client = listener.accept();
            accepted.incrementAndGet();
            sockets.add(client);
            try {
                Socket member = new Socket(target.getHost(), target.getPort());
                if (mutesNext.getAndSet(false)) {
                    muted.add(client);
                }
                threads.submit(() -> read(client, member, upstream));
                threads.submit(() -> read(member, client, downstream));
            } catch (IOException memberIsDown) {
                client.close();
            }
        }
    }

    private Void read(Socket from, Socket to, AtomicLong busyUntil) throws Exception {
        BlockingQueue<Chunk> inFlight = new LinkedBlockingQueue<>();
        threads.submit(() -> write(from, to, inFlight));
        try {
            byte[] buffer = new byte[8192];
            // A read that was blocked when the socket closed can still return later bytes.
            for (int read; (read = from.getInputStream().read(buffer)) > 0 && !from.isClosed(); ) {
                long nanos = (long) (read * 1e9 / bytesPerSecond);
                TimeUnit.NANOSECONDS.sleep(
                        busyUntil.updateAndGet(busy -> Math.max(busy, System.nanoTime()) + nanos) - System.nanoTime());
                inFlight.add(new Chunk(Arrays.copyOf(buffer, read), System.nanoTime() + delay.toNanos()));
            }
        } finally {
            inFlight.add(new Chunk(new byte[0], 0));
        }
        return null;
    }

    private Void write(Socket from, Socket to, BlockingQueue<Chunk> inFlight) throws Exception {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            for (Chunk chunk = inFlight.take(); chunk.bytes().length > 0; chunk = inFlight.take()) {
                TimeUnit.NANOSECONDS.sleep(chunk.arrivalNanos() - System.nanoTime());
                held.getOrDefault(from, CompletableFuture.completedFuture(null)).get();
                if (!muted.contains(to)) {
                    to.getOutputStream().write(chunk.bytes());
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
