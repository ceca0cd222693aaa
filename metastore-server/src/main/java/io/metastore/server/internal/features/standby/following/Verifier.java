package io.metastore.server.internal.features.standby.following;

import io.metastore.api.log.HashComparison;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceInfo;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RevisionGaps;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the standby with its source, and follows the source's compactions. A small store is compared by HashKV, which
 * also covers history, and any other in {@link Pages}. Thread-safe.
 *
 * <p>A hash depends on the compact revision. So this requests the source's current hash, which is never cached, and
 * computes its own with the source's compact revision. Neither side hashes tombstones at that revision, because etcd
 * keeps them only since 3.5.16.
 */
public final class Verifier {
    private static final Logger LOG = LoggerFactory.getLogger(Verifier.class);
    private static final int ATTEMPTS = 2;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
    private static final Duration RECENT = Duration.ofMinutes(10);

    /** An etcd member applies no writes while it hashes, which takes up to 30 ms per megabyte on a cold file. */
    private static final long MAX_HASHED_BYTES = 8L << 20;

    private final MvccStore store;
    private final StepLog log;
    private final Runnable onMismatch;
    private final Supplier<Optional<String>> obstacle;

    /** The local hash uses the source's compact revision, so the standby must not compact further meanwhile. */
    private final ReentrantLock lock = new ReentrantLock(true);

    private volatile OptionalLong matchedNanos = OptionalLong.empty();

    /**
     * @param onMismatch runs before a mismatch is committed
     * @param obstacle returns why the standby cannot catch up, if so
     */
    Verifier(MvccStore store, StepLog log, Runnable onMismatch, Supplier<Optional<String>> obstacle) {
        this.obstacle = obstacle;
        this.onMismatch = onMismatch;
        this.store = store;
        this.log = log;
    }

    /** Does nothing during a hash. No cheap call reports the compact revision, so this searches for it with empty reads. */
    public void followCompaction(Source source, Runnable beforeCompacting) {
        if (!lock.tryLock()) {
            return;
        }
        try {
            long compacted = Math.max(1, store.compactedRevision());
            long readable = store.currentRevision();
            if (!source.isCompacted(compacted)) {
                return;
            }
            RevisionGaps gaps = store.gaps(); // the source reports those revisions as compacted too
            while (gaps.distance(compacted, readable) > 1) {
                long middle = gaps.middle(compacted, readable);
                if (source.isCompacted(middle)) {
                    compacted = middle;
                } else {
                    readable = middle;
                }
            }
            if (readable > compacted) {
                beforeCompacting.run();
                log.commit(StandbyStep.newBuilder().setCompact(readable));
            }
        } finally {
            lock.unlock();
        }
    }

    /** Compares all keys, and commits the result. Run one at a time. */
    public void verify(Source source) {
        matchedNanos = OptionalLong.empty(); // also if the comparison fails
        if (isSmall(source)) {
            source.scope().locked(lock, () -> {
                HashComparison result = compareHashes(store, source, obstacle);
                for (int attempt = 1; !result.getEqual() && attempt < ATTEMPTS; attempt++) {
                    source.scope().sleep(RETRY_PAUSE);
                    result = compareHashes(store, source, obstacle);
                }
                commit(result);
            });
        } else {
            commit(Pages.compare(store, source, obstacle));
        }
    }

    private void commit(HashComparison result) {
        if (!result.getEqual()) {
            onMismatch.run();
        }
        log.commit(StandbyStep.newBuilder().setComparison(result));
        if (result.getEqual()) {
            matchedNanos = OptionalLong.of(System.nanoTime());
        } else {
            LOG.error("standby differs from its source, raised alarm CORRUPT revision={}", result.getRevision());
        }
    }

    /** Whether this session's latest comparison is recent, and found no difference. */
    public boolean hasMatchedRecently() {
        return matchedNanos.stream().anyMatch(at -> System.nanoTime() - at < RECENT.toNanos());
    }

    public static boolean isSmall(Source source) {
        return SourceInfo.bytesInUse(source) <= MAX_HASHED_BYTES;
    }

    /** Use it only on a source that is small or fenced. */
    static HashComparison compareHashes(MvccStore store, Source source, Supplier<Optional<String>> obstacle) {
        source.current();
        HashKVResponse theirs = source.hash();
        long revision = theirs.getHashRevision();
        if (theirs.getCompactRevision() < store.compactedRevision()) {
            throw new StandbyException(
                    "the standby has compacted further than the source, to revision " + store.compactedRevision());
        }
        awaitRevision(store, source, revision, obstacle);
        int ours = store.hashKv(revision, theirs.getCompactRevision());
        // Without live keys, etcd also hashes compacted records that it has not erased.
        boolean equal = ours == theirs.getHash()
                || (theirs.getCompactRevision() > 0
                        && store.count(KeyRange.ALL, revision) == 0
                        && source.countKeys(revision) == 0);
        if (!equal) {
            LOG.warn(
                    "standby hash differs revision={} compactRevision={} hash={} sourceHash={} sourceMember={}",
                    revision,
                    theirs.getCompactRevision(),
                    Integer.toUnsignedString(ours),
                    Integer.toUnsignedString(theirs.getHash()),
                    Long.toHexString(theirs.getHeader().getMemberId()));
        }
        return result(revision, equal);
    }

    /** Gives up at an obstacle, because the caller's locks may hold back the compaction that would remove it. */
    static void awaitRevision(MvccStore store, Source source, long revision, Supplier<Optional<String>> obstacle) {
        source.scope().until(() -> {
            if (store.currentRevision() >= revision) {
                return true;
            }
            obstacle.get().ifPresent(reason -> {
                throw new StandbyException("revision " + revision + " is not copied: " + reason);
            });
            return false;
        });
    }

    static HashComparison result(long revision, boolean equal) {
        return HashComparison.newBuilder()
                .setRevision(revision)
                .setEqual(equal)
                .setMillis(System.currentTimeMillis())
                .build();
    }
}
