package io.metastore.server.transport;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Memory that clients share. Those of one address have no more than is left for all others, so that nobody takes all the room; who
 * is alone has half of it. All who come by a Unix domain socket have one address. Any thread.
 */
public final class AddressBudget {
    private final long maxBytes;
    private final AtomicLong held = new AtomicLong();
    private final Map<Object, Long> heldByAddress = new ConcurrentHashMap<>();

    public AddressBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** False if they do not fit; nothing is taken then. */
    public boolean take(@Nullable SocketAddress client, long bytes) {
        long all = held.addAndGet(bytes);
        long its = heldByAddress.merge(addressOf(client), bytes, Long::sum);
        if (its <= maxBytes - all) {
            return true;
        }
        give(client, bytes);
        return false;
    }

    /** Gives back what was taken for this client. */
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
