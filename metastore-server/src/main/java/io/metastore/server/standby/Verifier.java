package io.metastore.server.standby;

import io.metastore.api.log.HashComparison;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares HashKV with the source, and follows its compactions. The two exclude each other: the local hash uses the source's
 * compact revision, which is possible only while the standby has not compacted further. Thread-safe.
 */
final class Verifier {
    private static final Logger LOG = LoggerFactory.getLogger(Verifier.class);
    private static final int ATTEMPTS = 2;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
    private static final Duration SLOW_HASH = Duration.ofSeconds(1);

    private final MvccStore store;
    private final StepLog log;
    private final ReentrantLock lock = new ReentrantLock(true);
    private volatile boolean matched;

    Verifier(MvccStore store, StepLog log) {
        this.store = store;
        this.log = log;
    }

    /** Does nothing during a comparison. No cheap call reports the compact revision, so this searches for it with empty reads. */
    void followCompaction(Source source) {
        if (!lock.tryLock()) {
            return;
        }
        try {
            long compacted = Math.max(1, store.compactedRevision());
            long readable = store.currentRevision();
            if (!source.isCompacted(compacted)) {
                return;
            }
            while (readable - compacted > 1) {
                long middle = compacted + (readable - compacted) / 2;
                if (source.isCompacted(middle)) {
                    compacted = middle;
                } else {
                    readable = middle;
                }
            }
            if (readable > compacted) {
                log.commit(StandbyStep.newBuilder().setCompact(readable));
            }
        } finally {
            lock.unlock();
        }
    }

    /** Compares the hashes, and commits the result. */
    void verify(Source source) {
        source.scope().locked(lock, () -> {
            matched = false; // also if the comparison fails
            HashComparison result = compare(store, source);
            for (int attempt = 1; !result.getEqual() && attempt < ATTEMPTS; attempt++) {
                source.scope().sleep(RETRY_PAUSE);
                result = compare(store, source);
            }
            log.commit(StandbyStep.newBuilder().setComparison(result));
            matched = result.getEqual();

            if (!result.getEqual()) {
                LOG.error("standby differs from its source, raised alarm CORRUPT revision={}", result.getRevision());
            }
        });
    }

    /** Whether this session's latest comparison found equal hashes. */
    boolean hasMatched() {
        return matched;
    }

    static HashComparison compare(MvccStore store, Source source) {
        source.current();
        long start = System.nanoTime();
        HashKVResponse theirs = source.hash();
        Duration took = Duration.ofNanos(System.nanoTime() - start);
        if (took.compareTo(SLOW_HASH) > 0) {
            LOG.warn(
                    "the source hashed slowly, and an etcd member stalls meanwhile: set --standby-of to a follower without clients millis={} sourceMember={}",
                    took.toMillis(),
                    Long.toHexString(theirs.getHeader().getMemberId()));
        }
        long revision = theirs.getHashRevision();
        if (theirs.getCompactRevision() < store.compactedRevision()) {
            throw new StandbyException(
                    "the standby has compacted further than the source, to revision " + store.compactedRevision());
        }
        source.scope().until(() -> store.currentRevision() >= revision);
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
        return HashComparison.newBuilder()
                .setRevision(revision)
                .setEqual(equal)
                .setMillis(System.currentTimeMillis())
                .build();
    }
}
