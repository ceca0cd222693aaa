package io.metastore.server.process;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A loopback proxy that can delay, throttle, hold and cut its connections. The tests of {@code metastore-embedded}
 * compile this file too, so it uses no other fixture.
 */
public final class TcpProxy implements AutoCloseable {
    private static final int CHUNK_BYTES = 64 << 10;

    /** Connections share a limited link in turns of this size. */
    private static final int PACKET_BYTES = 4 << 10;

    private static final int MAX_PACKETS_IN_FLIGHT = 1024;

    /**
     * Each direction of a link. The delay does not limit the throughput.
     *
     * @param jitter the largest random addition to the delay
     * @param bytesPerSecond shared by all connections; 0 for no limit
     * @param bufferBytes the size of the sockets' receive buffers; 0 lets the kernel grow them
     */
    public record Shape(Duration delay, Duration jitter, long bytesPerSecond, int bufferBytes) {
        public static final Shape DIRECT = new Shape(Duration.ZERO, Duration.ZERO, 0, 0);
    }

    /** Sees each chunk of one connection, and may block or change it. False drops it, and an exception disconnects. */
    public interface Filter {
        Filter NONE = _ -> true;

        boolean request(byte[] chunk) throws IOException, InterruptedException;

        default boolean response(byte[] chunk) throws IOException {
            return true;
        }
    }

    /** Returns the filter of a new connection, or throws to refuse it. The caller's SO_LINGER applies to both sides. */
    public interface Filters {
        Filter of(Socket caller) throws IOException;
    }

    private final ServerSocket listener;
    private final Shape shape;
    private final Filters filters;
    private final Direction upstream = new Direction();
    private final Direction downstream = new Direction();
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final AtomicInteger accepted = new AtomicInteger();
    private final AtomicInteger refused = new AtomicInteger();
    private final AtomicBoolean mutesNext = new AtomicBoolean();
    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("tcp-proxy").daemon().factory());
    private final Thread acceptor;
    private volatile URI target;
    private volatile boolean shut;

    public TcpProxy(URI target) throws IOException {
        this(target, Duration.ZERO, 0);
    }

    public TcpProxy(URI target, Duration delay, long bytesPerSecond) throws IOException {
        this(new ServerSocket(), 0, target, new Shape(delay, Duration.ZERO, bytesPerSecond, 0), _ -> Filter.NONE);
    }

    public TcpProxy(int port, int targetPort, Shape shape) throws IOException {
        this(new ServerSocket(), port, urlOf(targetPort), shape, _ -> Filter.NONE);
    }

    /** Binds the socket, which may terminate TLS, to the port, or to any free one if that is 0. */
    public TcpProxy(ServerSocket unbound, int port, int targetPort, Filters filters) throws IOException {
        this(unbound, port, urlOf(targetPort), Shape.DIRECT, filters);
    }

    private TcpProxy(ServerSocket unbound, int port, URI target, Shape shape, Filters filters) throws IOException {
        this.listener = unbound;
        this.target = target;
        this.shape = shape;
        this.filters = filters;
        limitTo(shape.bytesPerSecond);
        if (shape.bufferBytes > 0) {
            listener.setReceiveBufferSize(shape.bufferBytes);
        }
        listener.bind(new InetSocketAddress("127.0.0.1", port));
        acceptor = Thread.ofPlatform().name("tcp-proxy-accept").daemon().start(this::accept);
    }

    private static URI urlOf(int port) {
        return URI.create("tcp://127.0.0.1:" + port);
    }

    public int port() {
        return listener.getLocalPort();
    }

    public String endpoint() {
        return "127.0.0.1:" + port();
    }

    public int accepted() {
        return accepted.get();
    }

    /** Forwards new connections to another address. */
    public void redirect(URI other) {
        target = other;
    }

    /** Limits each direction; 0 lifts the limit. */
    public void limitTo(long bytesPerSecond) {
        limitRequestsTo(bytesPerSecond);
        downstream.bytesPerSecond = bytesPerSecond;
    }

    public void limitRequestsTo(long bytesPerSecond) {
        upstream.bytesPerSecond = bytesPerSecond;
    }

    /** Discards the responses on the open connections. */
    public void mute() {
        connections.forEach(connection -> connection.muted = true);
    }

    public void muteNext() {
        mutesNext.set(true);
    }

    /**
     * Holds the requests on the chosen open connections until {@link #releaseRequests}, even if the caller closes them
     * meanwhile, as a network can deliver packets after their sender has given up.
     */
    public void holdRequests(Predicate<Filter> chosen) {
        connections.stream().filter(each -> chosen.test(each.filter)).forEach(Connection::hold);
    }

    public long heldBytes() {
        return connections.stream().mapToLong(Connection::heldBytes).sum();
    }

    /** Delivers the held requests and returns their size, or 0 if the target has closed their connections. */
    public long releaseRequests() {
        return connections.stream().mapToLong(Connection::release).sum();
    }

    public void disconnect() {
        connections.forEach(Connection::close);
    }

    /** Closes the chosen connections, and returns their number. */
    public int disconnect(Predicate<Filter> chosen) {
        var cut = connections.stream().filter(each -> chosen.test(each.filter)).toList();
        cut.forEach(Connection::close);
        return cut.size();
    }

    /** Closes all connections, and refuses new ones until {@link #open}. */
    public void shut() {
        refused.set(0);
        shut = true;
        disconnect();
    }

    public void open() {
        shut = false;
    }

    /** Returns the number of connections refused since the last {@link #shut}. */
    public int refused() {
        return refused.get();
    }

    @Override
    public void close() {
        try {
            listener.close();
            acceptor.join(); // the port stays bound until the thread has left accept()
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        disconnect();
        threads.shutdownNow();
    }

    private void accept() {
        try {
            while (true) {
                Connection connection = new Connection(listener.accept());
                accepted.incrementAndGet();
                connections.add(connection);
                threads.submit(connection::serve);
            }
        } catch (IOException e) {
            if (!listener.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    }

    private interface Sink {
        void write(byte[] bytes) throws IOException, InterruptedException;
    }

    private interface Check {
        boolean passes(byte[] chunk) throws IOException, InterruptedException;
    }

    private record Packet(byte[] bytes, long arrivalNanos) {}

    /** The bandwidth that all connections share in one direction. */
    private static final class Direction {
        private final AtomicLong busyUntil = new AtomicLong(System.nanoTime());
        private volatile long bytesPerSecond;

        void send(byte[] chunk, Sink sink) throws IOException, InterruptedException {
            long rate = bytesPerSecond;
            if (rate == 0) {
                sink.write(chunk);
                return;
            }
            for (int from = 0; from < chunk.length; from += PACKET_BYTES) {
                byte[] packet = Arrays.copyOfRange(chunk, from, Math.min(chunk.length, from + PACKET_BYTES));
                long nanos = TimeUnit.SECONDS.toNanos(packet.length) / rate;
                sleepUntil(busyUntil.updateAndGet(busy -> Math.max(busy, System.nanoTime()) + nanos));
                sink.write(packet);
            }
        }
    }

    private final class Connection {
        private final Socket caller;
        private final Socket callee = new Socket();
        private volatile Filter filter = Filter.NONE;
        private volatile boolean muted;

        /** Once requests have been held, the callee's side stays open until the callee has read them. */
        private volatile boolean wasHeld;

        // Guarded by this.
        private @Nullable ByteArrayOutputStream held;
        private boolean callerLeft;

        Connection(Socket caller) {
            this.caller = caller;
        }

        void serve() {
            try {
                Filter chosen = filters.of(caller);
                callee.setSoLinger(caller.getSoLinger() == 0, 0);
                callee.setTcpNoDelay(true);
                caller.setTcpNoDelay(true);
                if (shape.bufferBytes > 0) {
                    callee.setReceiveBufferSize(shape.bufferBytes);
                }
                URI address = target;
                callee.connect(new InetSocketAddress(address.getHost(), address.getPort()));
                filter = chosen;
            } catch (IOException _) {
                close();
                return;
            }
            if (shut) {
                refused.incrementAndGet();
                close();
                return;
            }
            if (mutesNext.getAndSet(false)) {
                muted = true;
            }
            threads.execute(() -> forward(callee, filter::response, downstream, this::sendResponse, this::close));
            forward(caller, filter::request, upstream, this::sendRequest, this::callerLeft);
        }

        /** Forwards one direction until its source closes or either side fails, and then runs {@code atEnd}. */
        private void forward(Socket source, Check check, Direction direction, Sink sink, Runnable atEnd) {
            if (shape.delay.isZero() && shape.jitter.isZero()) {
                read(source, check, direction, sink);
                atEnd.run();
                return;
            }
            BlockingQueue<Packet> inFlight = new LinkedBlockingQueue<>(MAX_PACKETS_IN_FLIGHT);
            var reader = threads.submit(() -> {
                read(source, check, direction, bytes -> inFlight.put(new Packet(bytes, arrivalNanos())));
                inFlight.put(new Packet(new byte[0], 0));
                return null;
            });
            try {
                for (Packet packet = inFlight.take(); packet.bytes.length > 0; packet = inFlight.take()) {
                    sleepUntil(packet.arrivalNanos);
                    sink.write(packet.bytes);
                }
            } catch (IOException | InterruptedException _) {
                reader.cancel(true);
                inFlight.clear();
            }
            atEnd.run();
        }

        private long arrivalNanos() {
            long jitter = ThreadLocalRandom.current().nextLong(shape.jitter.toNanos() + 1);
            return System.nanoTime() + shape.delay.toNanos() + jitter;
        }

        private static void read(Socket source, Check check, Direction direction, Sink sink) {
            byte[] buffer = new byte[CHUNK_BYTES];
            try {
                // A read that was blocked when the socket closed can still return later bytes.
                for (int size; (size = source.getInputStream().read(buffer)) > 0 && !source.isClosed(); ) {
                    byte[] chunk = Arrays.copyOf(buffer, size);
                    if (check.passes(chunk)) {
                        direction.send(chunk, sink);
                    }
                }
            } catch (IOException | InterruptedException _) {
                // The connection is broken, or the proxy is closed.
            }
        }

        private void sendRequest(byte[] bytes) throws IOException {
            synchronized (this) {
                if (held != null) {
                    held.writeBytes(bytes);
                    return;
                }
            }
            callee.getOutputStream().write(bytes);
        }

        private void sendResponse(byte[] bytes) throws IOException {
            try {
                if (!muted) {
                    caller.getOutputStream().write(bytes);
                }
            } catch (IOException closed) {
                if (!wasHeld) {
                    throw closed;
                }
            }
        }

        private synchronized void callerLeft() {
            callerLeft = true;
            if (held == null) {
                close();
            }
        }

        synchronized void hold() {
            if (held == null) {
                held = new ByteArrayOutputStream();
            }
            wasHeld = true;
        }

        synchronized long heldBytes() {
            return held == null ? 0 : held.size();
        }

        synchronized long release() {
            if (held == null) {
                return 0;
            }
            byte[] requests = held.toByteArray();
            held = null;
            try {
                callee.getOutputStream().write(requests);
                if (callerLeft) {
                    callee.shutdownOutput();
                }
                return requests.length;
            } catch (IOException _) {
                close();
                return 0;
            }
        }

        void close() {
            connections.remove(this);
            try (caller) {
                callee.close();
            } catch (IOException _) {
                // The other end has closed it.
            }
        }
    }
}
