package io.metastore.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * The Raft settings of a member. {@link #of} uses etcd's defaults; each {@code with} method changes one setting.
 *
 * @param group cluster name: a letter, then letters, digits, - and _; requests from other groups are rejected
 * @param memberId this member's ID; not 0
 * @param voters the initial configuration, including this member; empty when joining a cluster. Later configurations
 *     come from the log
 * @param dir the parent of {@code log/}, {@code meta/} and {@code snapshot/}
 * @param readTimeout how long a read may wait at the read barrier
 * @param snapshotEveryEntries entries between snapshots; 0 disables this trigger
 * @param snapshotEveryBytes entry bytes between snapshots; 0 disables this trigger
 * @param segmentBytes size of a log segment
 * @param maxInFlightBytes limit on the total size of pending proposals
 * @param fsync false loses acknowledged writes on power failure; for tests only
 * @param transport the peer transport
 * @param snapshotBytesPerSecond rate limit shared by all outgoing snapshots; 0 for no limit
 */
public record RaftConfig(
        String group,
        long memberId,
        List<Long> voters,
        Path dir,
        Duration electionTimeout,
        Duration heartbeatInterval,
        Duration readTimeout,
        long snapshotEveryEntries,
        long snapshotEveryBytes,
        int segmentBytes,
        long maxInFlightBytes,
        boolean fsync,
        PeerTransport transport,
        long snapshotBytesPerSecond) {

    /** A chunk of 1 MiB has ten seconds to arrive. */
    public static final long MIN_SNAPSHOT_RATE = 1 << 20;

    public RaftConfig {
        if (!group.matches("[a-zA-Z][a-zA-Z0-9_-]*")) {
            throw new IllegalArgumentException("invalid group name: " + group);
        }
        voters = List.copyOf(voters);
        if (memberId == 0 || (!voters.isEmpty() && !voters.contains(memberId))) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "%x must be one of the voters %s", memberId, voters));
        }
        if (voters.stream().distinct().count() != voters.size()) {
            throw new IllegalArgumentException("duplicate member IDs in " + voters);
        }
        if (heartbeatInterval.isNegative()
                || heartbeatInterval.isZero()
                || electionTimeout.compareTo(heartbeatInterval.plus(heartbeatInterval)) < 0) {
            throw new IllegalArgumentException("election timeout %s is too short for heartbeats every %s"
                    .formatted(electionTimeout, heartbeatInterval));
        }
        if (snapshotBytesPerSecond < 0 || (snapshotBytesPerSecond > 0 && snapshotBytesPerSecond < MIN_SNAPSHOT_RATE)) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "snapshots sent at %d bytes/s would time out", snapshotBytesPerSecond));
        }
    }

    public static RaftConfig of(String group, long memberId, List<Long> voters, Path dir, PeerTransport transport) {
        return new RaftConfig(
                group,
                memberId,
                voters,
                dir,
                Duration.ofMillis(1000),
                Duration.ofMillis(100),
                Duration.ofSeconds(5),
                100_000,
                256L << 20,
                32 << 20,
                64L << 20,
                true,
                transport,
                0);
    }

    public RaftConfig withTimeouts(Duration election, Duration heartbeat) {
        return with(options -> {
            options.electionTimeout = election;
            options.heartbeatInterval = heartbeat;
        });
    }

    public RaftConfig withReadTimeout(Duration timeout) {
        return with(options -> options.readTimeout = timeout);
    }

    public RaftConfig withSnapshotEvery(long entries, long bytes) {
        return with(options -> {
            options.snapshotEveryEntries = entries;
            options.snapshotEveryBytes = bytes;
        });
    }

    public RaftConfig withSegmentBytes(int bytes) {
        return with(options -> options.segmentBytes = bytes);
    }

    public RaftConfig withMaxInFlightBytes(long bytes) {
        return with(options -> options.maxInFlightBytes = bytes);
    }

    public RaftConfig withFsync(boolean enabled) {
        return with(options -> options.fsync = enabled);
    }

    public RaftConfig withSnapshotBytesPerSecond(long rate) {
        return with(options -> options.snapshotBytesPerSecond = rate);
    }

    private RaftConfig with(Consumer<Options> change) {
        Options options = new Options(this);
        change.accept(options);
        return new RaftConfig(
                group,
                memberId,
                voters,
                dir,
                options.electionTimeout,
                options.heartbeatInterval,
                options.readTimeout,
                options.snapshotEveryEntries,
                options.snapshotEveryBytes,
                options.segmentBytes,
                options.maxInFlightBytes,
                options.fsync,
                transport,
                options.snapshotBytesPerSecond);
    }

    /** A mutable copy for the {@code with} methods. */
    private static final class Options {
        private Duration electionTimeout;
        private Duration heartbeatInterval;
        private Duration readTimeout;
        private long snapshotEveryEntries;
        private long snapshotEveryBytes;
        private int segmentBytes;
        private long maxInFlightBytes;
        private boolean fsync;
        private long snapshotBytesPerSecond;

        Options(RaftConfig config) {
            electionTimeout = config.electionTimeout;
            heartbeatInterval = config.heartbeatInterval;
            readTimeout = config.readTimeout;
            snapshotEveryEntries = config.snapshotEveryEntries;
            snapshotEveryBytes = config.snapshotEveryBytes;
            segmentBytes = config.segmentBytes;
            maxInFlightBytes = config.maxInFlightBytes;
            fsync = config.fsync;
            snapshotBytesPerSecond = config.snapshotBytesPerSecond;
        }
    }
}
