package io.metastore.server.transport;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A memory budget shared by clients. One address may hold no more than remains free for the others,
 * so at most half. All Unix domain socket clients count as one address. Thread-safe.
 */
public final class AddressBudget {
    private final long maxBytes;
    private final AtomicLong held = new AtomicLong();
    private final Map<Object, Long> heldByAddress = new ConcurrentHashMap<>();

    public AddressBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Reserves the bytes, or returns false and reserves nothing.
     */
    public boolean take(@Nullable SocketAddress client, long bytes) {
        long all = held.addAndGet(bytes);
        long its = heldByAddress.merge(addressOf(client), bytes, Long::sum);
        if (its <= maxBytes - all) {
            return true;
        }
        give(client, bytes);
        return false;
    }

    /**
     * Releases bytes reserved for this client.
     */
    public void give(@Nullable SocketAddress client, long bytes) {
        Object address = addressOf(client);
        held.addAndGet(-bytes);
        heldByAddress.merge(address, -bytes, Long::sum);
        heldByAddress.remove(address, 0L);
    }

    private static Object addressOf(@Nullable SocketAddress client) {
        InetAddress ip = client instanceof InetSocketAddress inet ? inet.getAddress() : null;
        return ip == null ? "" : ip;
    }
}
