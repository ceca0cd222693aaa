package io.metastore.server.backup.continuous;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the backup continues after a restart. Extending the previous chain saves a full snapshot.
 *
 * @param start the position before the first buffered entry
 * @param chain the previous chain, if the member's history passes through its end
 */
record Resumption(Position start, @Nullable OpenChain chain) {
    private static final Logger LOG = LoggerFactory.getLogger(Resumption.class);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Waits for Raft to replay the entries that the previous chain already has, and discards them. */
    static Resumption await(
            MemberDirectory directory, long clusterId, Position first, EntryBuffer buffer, SyncMonitor sync)
            throws InterruptedException {
        OpenChain previous = previousChain(directory, clusterId);
        if (previous == null) {
            return new Resumption(first, null);
        }
        Position end = previous.start();
        Position reached = first;
        boolean replaying = first.index() < end.index();
        while (replaying) {
            buffer.await(System.nanoTime() + POLL_NANOS);
            // A member whose data directory was rolled back catches up without reaching the end.
            replaying = sync.latest().period().equals(InSync.NEVER)
                    && !buffer.hasEnded()
                    && buffer.lastIndex() < end.index();
            reached = buffer.skip(reached, end.index());
        }
        boolean continues = reached.index() == end.index() && reached.term() == end.term() && reached.agreesWith(end);
        return new Resumption(reached, continues ? previous : null);
    }

    /** Reads only one footer, because entries queue up meanwhile. The snapshot thread verifies the chain later. */
    private static @Nullable OpenChain previousChain(MemberDirectory directory, long clusterId) {
        try {
            Path chain = directory.chains().stream().max(Path::compareTo).orElse(null);
            if (chain == null) {
                return null;
            }
            List<Path> files = Chain.list(chain);
            AtomicFile.deletePartial(files);
            Path file = files.stream()
                    .filter(Chain::isIncrement)
                    .max(Path::compareTo)
                    .orElse(null);
            if (file == null) {
                return null;
            }
            Increment last = Increment.open(file);
            // A snapshot after the last increment cannot be matched with this member's history.
            long snapshotIndex = files.stream()
                    .flatMap(each -> FullSnapshot.of(each).stream())
                    .mapToLong(FullSnapshot::index)
                    .max()
                    .orElse(Long.MAX_VALUE);
            return last.clusterId() == clusterId && snapshotIndex <= last.end().index()
                    ? new OpenChain(chain, last.end(), last)
                    : null;
        } catch (IOException | RuntimeException failure) {
            LOG.warn("cannot resume the previous backup dir={} error={}", directory.path(), failure.toString());
            return null;
        }
    }
}
