package io.metastore.server.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A loopback proxy that adds latency without limiting throughput, or limits the bandwidth of all its connections. */
public final class SlowLink implements AutoCloseable {
    private static final int BUFFER_BYTES = 64 << 10;

    /** Connections share a limited link in turns of this size. */
    private static final int PACKET_BYTES = 4 << 10;

    private static final int MAX_PACKETS_IN_FLIGHT = 1024;

    /**
     * One direction of a link.
     *
     * @param jitter the largest random addition to the delay
     * @param bytesPerSecond 0 for no limit
     */
    public record Shape(Duration delay, Duration jitter, long bytesPerSecond) {}

    /** An empty packet closes the connection. */
    private record Packet(byte[] bytes, long arrivalNanos) {}

    private final Shape shape;
    private final ServerSocket listener = new ServerSocket();
    private final CompletableFuture<Void> accepting;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "slow-link");
        thread.setDaemon(true);
        return thread;
    });

    // The times at which each direction has sent all its packets.
    private final AtomicLong upstream = new AtomicLong(System.nanoTime());
    private final AtomicLong downstream = new AtomicLong(System.nanoTime());

    /** @param port 0 for any free port */
    public SlowLink(Shape shape, int port, int targetPort) throws IOException {
        this.shape = shape;
        listener.setReceiveBufferSize(BUFFER_BYTES);
        listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        accepting = CompletableFuture.runAsync(() -> accept(targetPort), threads);
    }

    public int port() {
        return listener.getLocalPort();
    }

    private void accept(int targetPort) {
        try {
            while (true) {
                connect(listener.accept(), targetPort);
            }
        } catch (IOException e) {
            if (!listener.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void connect(Socket caller, int targetPort) throws IOException {
        Socket target = new Socket();
        sockets.addAll(List.of(caller, target));
        try {
            target.setReceiveBufferSize(BUFFER_BYTES);
            target.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
            forward(caller, target, upstream);
            forward(target, caller, downstream);
        } catch (IOException | RejectedExecutionException refused) {
            disconnect(caller, target);
        }
    }

    private void forward(Socket source, Socket sink, AtomicLong busyUntil) throws IOException {
        sink.setTcpNoDelay(true);
        BlockingQueue<Packet> inFlight = new LinkedBlockingQueue<>(MAX_PACKETS_IN_FLIGHT);
        threads.submit(() -> {
            try {
                send(source.getInputStream(), inFlight, busyUntil);
            } finally {
                inFlight.put(new Packet(new byte[0], 0));
            }
            return null;
        });
        threads.submit(() -> {
            try {
                for (Packet packet = inFlight.take(); packet.bytes.length > 0; packet = inFlight.take()) {
                    sleepUntil(packet.arrivalNanos);
                    sink.getOutputStream().write(packet.bytes);
                }
            } finally {
                disconnect(source, sink);
                inFlight.clear();
            }
            return null;
        });
    }

    private void send(InputStream source, BlockingQueue<Packet> inFlight, AtomicLong busyUntil)
            throws IOException, InterruptedException {
        byte[] buffer = new byte[shape.bytesPerSecond > 0 ? PACKET_BYTES : BUFFER_BYTES];
        for (int size = source.read(buffer); size > 0; size = source.read(buffer)) {
            if (shape.bytesPerSecond > 0) {
                long nanos = TimeUnit.SECONDS.toNanos(size) / shape.bytesPerSecond;
                sleepUntil(busyUntil.updateAndGet(busy -> Math.max(busy, System.nanoTime()) + nanos));
            }
            long delay = shape.delay.toNanos() + ThreadLocalRandom.current().nextLong(shape.jitter.toNanos() + 1);
            inFlight.put(new Packet(Arrays.copyOf(buffer, size), System.nanoTime() + delay));
        }
    }

    private static void sleepUntil(long nanos) {
        while (nanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(nanos - System.nanoTime());
        }
    }

    private void disconnect(Socket... ends) throws IOException {
        for (Socket end : ends) {
            sockets.remove(end);
            end.close();
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
        try {
            listener.close();
            accepting.join(); // the port stays bound until the thread has left accept()
            disconnect(sockets.toArray(Socket[]::new));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
