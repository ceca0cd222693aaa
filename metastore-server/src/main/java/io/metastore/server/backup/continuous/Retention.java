package io.metastore.server.backup.continuous;

import com.google.common.collect.Lists;
import io.metastore.server.backup.Progress;
import io.metastore.server.files.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes the files of one member that no point after a cutoff time needs. */
final class Retention {
    private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

    private Retention() {}

    /**
     * Keeps the newest intact snapshot from before the cutoff, and everything after it.
     *
     * @param open the chain that is being written, if any
     */
    static void apply(List<Path> directories, @Nullable Path open, long cutoffMillis) throws IOException {
        List<Chain> chains = new ArrayList<>();
        for (Path directory : directories) {
            if (directory.equals(open) || removeLeftovers(directory)) {
                chains.add(Chain.read(directory));
            }
        }
        for (int i = chains.size() - 1; i >= 0; i--) {
            List<Chain> older = chains.subList(0, i).stream()
                    .filter(chain -> !chain.directory().equals(open))
                    .toList();
            for (Span span : Lists.reverse(chains.get(i).spans())) {
                for (FullSnapshot base : Lists.reverse(span.snapshots())) {
                    if (base.millis() <= cutoffMillis && deleteBefore(base, span, older)) {
                        return;
                    }
                }
            }
        }
    }

    /** Deletes partial files, and the whole chain if it never got a snapshot. Returns whether it remains. */
    private static boolean removeLeftovers(Path chain) throws IOException {
        List<Path> files = Chain.list(chain);
        if (files.stream().allMatch(file -> FullSnapshot.of(file).isEmpty())) {
            FileTrees.delete(chain);
            return false;
        }
        AtomicFile.deletePartial(files);
        return true;
    }

    /** Returns false, and deletes nothing, if the files that replace the older ones are corrupt. */
    private static boolean deleteBefore(FullSnapshot base, Span span, List<Chain> older) throws IOException {
        List<Increment> kept = span.incrementsFrom(base.index());
        List<Path> obsolete = new ArrayList<>();
        long replacedIndex = base.index();
        for (Chain chain : older) {
            // After a crash, a chain can start before the end of the previous one.
            if (chain.lastIndex() <= span.last().index()) {
                obsolete.add(chain.directory());
                replacedIndex = Math.max(replacedIndex, chain.lastIndex());
            }
        }
        // Snapshots go first: one that outlived its increments would look like a gap.
        List<Path> files = Chain.list(span.directory());
        files.stream()
                .filter(file -> FullSnapshot.of(file).isPresent() && file.compareTo(base.file()) < 0)
                .forEach(obsolete::add);
        files.stream()
                .filter(file ->
                        Chain.isIncrement(file) && file.compareTo(kept.get(0).file()) < 0)
                .forEach(obsolete::add);

        if (obsolete.isEmpty()) {
            return true;
        }
        try {
            base.verify(Progress.none());
            for (Increment increment : kept) {
                if (increment.start().index() <= replacedIndex) {
                    increment.verify();
                }
            }
        } catch (IOException corrupt) {
            LOG.warn(
                    "keeping older backups, because a newer one is corrupt snapshot={} error={}",
                    base.file(),
                    corrupt.toString());
            return false;
        }
        for (Path path : obsolete) {
            FileTrees.delete(path);
        }
        LOG.info("deleted old backups oldestSnapshot={}", base.file());
        return true;
    }
}
