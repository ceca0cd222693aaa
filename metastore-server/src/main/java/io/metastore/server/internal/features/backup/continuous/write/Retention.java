package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.continuous.Chain;
import io.metastore.server.internal.features.backup.continuous.FullSnapshot;
import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.Overwrites;
import io.metastore.server.internal.features.backup.continuous.Span;
import io.metastore.server.internal.features.backup.continuous.Timeline;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the files of one member that no point after a cutoff time needs.
 *
 * <p>With snapshots at 1:00, 2:00 and 3:00 and a cutoff of 2:30, the one of 2:00 and the increments after it stay, because
 * a restore to 2:30 replays them. The older files are deleted only if those that replace them are intact.
 */
final class Retention {
    private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

    private final Consumer<Timeline> beforeDeleting;

    /** Older files were kept, because those that replace them are corrupt. */
    static final class CorruptException extends IOException {
        private static final long serialVersionUID = 1;

        CorruptException(Location snapshot, IOException cause) {
            super(
                    "keeping older backups, because " + snapshot + " or an increment after it is corrupt: " + cause,
                    cause);
        }
    }

    Retention(Consumer<Timeline> beforeDeleting) {
        this.beforeDeleting = beforeDeleting;
    }

    /**
     * Keeps the newest intact snapshot from before the cutoff, and everything after it. Restorable chains of another
     * timeline stay, because they may be the last copy of that history.
     *
     * @param open the chain that is being written, if any
     */
    void apply(List<Chain> all, @Nullable Timeline own, @Nullable Location open, long cutoffMillis) throws IOException {
        List<Chain> chains = all.stream()
                .filter(chain -> own != null && own.chains().contains(chain))
                .toList();
        try {
            if (own != null) {
                deleteExpired(chains, own, open, cutoffMillis);
            }
        } finally {
            for (Chain chain : all) {
                if (!chain.directory().equals(open)
                        && (chains.contains(chain) || chain.writtenMillis() <= cutoffMillis)) {
                    removeLeftovers(chain, cutoffMillis);
                }
            }
        }
    }

    private void deleteExpired(List<Chain> chains, Timeline own, @Nullable Location open, long cutoffMillis)
            throws IOException {
        for (int i = chains.size() - 1; i >= 0; i--) {
            List<Chain> older = chains.subList(0, i).stream()
                    .filter(chain -> !chain.directory().equals(open))
                    .toList();
            for (Span span : chains.get(i).spans().reversed()) {
                for (FullSnapshot base : span.snapshots().reversed()) {
                    if (base.millis() <= cutoffMillis) {
                        deleteBefore(base, span, older, own);
                        return;
                    }
                }
            }
        }
    }

    /** Deletes partial files, and the whole chain if it never got a snapshot. */
    private static void removeLeftovers(Chain chain, long cutoffMillis) throws IOException {
        try {
            if (chain.hasSnapshot() || !chain.corruptFiles().isEmpty()) {
                chain.directory().deleteIncomplete();
            } else {
                deleteChain(chain.directory());
            }
        } catch (NoSuchFileException expired) {
            // The chain was just deleted.
        } catch (IOException failure) {
            // A bucket may lock its objects for the retention period.
            if (!StoreUnavailableException.isRefusal(failure) || chain.writtenMillis() <= cutoffMillis) {
                throw failure;
            }
        }
    }

    /** Deletes the files in an order that keeps a partly deleted chain from looking corrupt or foreign. */
    private static void deleteChain(Location chain) throws IOException {
        chain.deleteIncomplete();
        for (Location file : chain.list().files().stream()
                .sorted(Comparator.comparing(
                                (Location each) -> FullSnapshot.of(each).isEmpty())
                        .thenComparing(each -> !each.name().equals(Chain.ORIGIN)))
                .toList()) {
            file.delete();
        }
        Overwrites.versionOf(chain.parent().resolve(MemberDirectory.LATEST_CHAIN), chain.name())
                .delete();
        chain.delete();
    }

    private void deleteBefore(FullSnapshot base, Span span, List<Chain> older, Timeline own) throws IOException {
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
                        && file.name().compareTo(kept.getFirst().file().name()) < 0)
                .forEach(obsolete::add);

        List<Location> heads = Overwrites.versions(Chain.HEAD, files);
        String keptHead = Chain.markerOf(
                        span.directory(), Chain.HEAD, kept.getFirst().sequence())
                .name();
        heads.stream()
                .limit(Math.max(0, heads.size() - 1))
                .filter(head -> head.name().compareTo(keptHead) < 0)
                .forEach(obsolete::add);

        // A delayed upload can also recreate the increment just before the kept ones.
        String keptRestart = Chain.markerOf(
                        span.directory(), Chain.RESUMED, kept.getFirst().sequence() - 1)
                .name();
        Overwrites.versions(Chain.RESUMED, files).stream()
                .filter(marker -> marker.name().compareTo(keptRestart) < 0)
                .forEach(obsolete::add);

        if (obsolete.isEmpty() && replaced.isEmpty()) {
            return;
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
            throw new CorruptException(base.file(), corrupt);
        }
        beforeDeleting.accept(own);
        for (Location chain : replaced) {
            deleteChain(chain);
        }
        for (Location file : obsolete) {
            file.delete();
        }
        LOG.info("deleted old backups oldestSnapshot={}", base.file());
    }
}
