package io.metastore.storage.state;

import io.metastore.storage.mvcc.DbSize;

/**
 * The space quota check. The quota is local configuration, so only the member that received a
 * command checks it, twice. A failure before proposing raises the alarm and rejects the request.
 * After a failure at apply time the command is still executed, but its client gets {@code
 * NO_SPACE}. Thread-safe.
 */
public final class Quota {
    private static final long DEFAULT_BYTES = 2L << 30;

    private final DbSize size;
    private final long bytes;

    /**
     * @param configuredBytes as in etcd's flag: 0 means 2 GiB, and a negative value means no limit
     */
    public Quota(DbSize size, long configuredBytes) {
        this.size = size;
        this.bytes = configuredBytes == 0 ? DEFAULT_BYTES : configuredBytes;
    }

    /**
     * The effective limit; negative if there is none.
     */
    public long bytes() {
        return bytes;
    }

    public boolean hasSpaceFor(Command command) {
        return bytes < 0 || hasSpaceFor(command.spaceCost());
    }

    private boolean hasSpaceFor(long cost) {
        return cost == 0 || size.allocated() + cost < bytes;
    }
}
