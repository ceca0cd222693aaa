package io.metastore.server.backup.continuous;

import com.google.common.collect.Lists;
import io.metastore.server.backup.Progress;
import io.metastore.server.backup.store.Location;
import io.metastore.server.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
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
    static void apply(List<Location> directories, @Nullable Location open, long cutoffMillis) throws IOException {
        List<Chain> chains = new ArrayList<>();
        for (Location directory : directories) {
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
    private static boolean removeLeftovers(Location chain) throws IOException {
        List<Location> files = chain.list().files();
        if (files.stream().allMatch(file -> FullSnapshot.of(file).isEmpty())) {
            deleteChain(chain);
            return false;
        }
        chain.deleteIncomplete();
        return true;
    }

    /** Deletes the files in an order that keeps a partly deleted chain from looking corrupt. */
    private static void deleteChain(Location chain) throws IOException {
        chain.deleteIncomplete();
        chain.resolve(Chain.ORIGIN).delete();
        for (Location file : chain.list().files().stream()
                .sorted(Comparator.comparing(Increment::matches))
                .toList()) {
            file.delete();
        }
        chain.delete();
    }

    /** Returns false, and deletes nothing, if the files that replace the older ones are corrupt. */
    private static boolean deleteBefore(FullSnapshot base, Span span, List<Chain> older) throws IOException {
        List<Increment> kept = span.log().from(base.index());
        List<Location> obsolete = new ArrayList<>();
        List<Location> replaced = new ArrayList<>();
        long replacedIndex = base.index();
        for (Chain chain : older) {
            // After a crash, a chain can start before the end of the previous one.
            if (chain.lastIndex() <= span.last().index()) {
                replaced.add(chain.directory());
                replacedIndex = Math.max(replacedIndex, chain.lastIndex());
            }
        }
        // Snapshots go first: one that outlived its increments would look like a gap.
        List<Location> files = span.directory().list().files();
        files.stream()
                .filter(file -> FullSnapshot.of(file).isPresent()
                        && file.name().compareTo(base.file().name()) < 0)
                .forEach(obsolete::add);
        files.stream()
                .filter(file -> Increment.matches(file)
                        && file.name().compareTo(kept.get(0).file().name()) < 0)
                .forEach(obsolete::add);

        if (obsolete.isEmpty() && replaced.isEmpty()) {
            return true;
        }
        try {
            base.verify(Progress.none());
            for (Increment increment : kept) {
                if (increment.start().index() > replacedIndex) {
                    break;
                }
                increment.verify();
            }
        } catch (IOException corrupt) {
            StoreUnavailableException.propagate(corrupt);
            LOG.warn(
                    "keeping older backups, because a newer one is corrupt snapshot={} error={}",
                    base.file(),
                    corrupt.toString());
            return false;
        }
        for (Location chain : replaced) {
            deleteChain(chain);
        }
        for (Location file : obsolete) {
            file.delete();
        }
        LOG.info("deleted old backups oldestSnapshot={}", base.file());
        return true;
    }
}
