package io.metastore.server.internal.features.backup.continuous.write;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.primitives.Longs;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.server.config.BackupConfig;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.continuous.Chain;
import io.metastore.server.internal.features.backup.continuous.Lineage;
import io.metastore.server.internal.features.backup.continuous.LogRange;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.Span;
import io.metastore.server.internal.features.backup.continuous.Timeline;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the member's backup as a restore would, reports what it lacks, and applies the {@link Retention}. */
public final class Upkeep {
    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);
    private static final long MIN_PAUSE_MILLIS = 10_000;
    private static final long MAX_PAUSE_MILLIS = 600_000;
    private static final int INCREMENTS_PER_RUN = 120;
    private static final int RUNS_AFTER_FAILED_PRUNING = 2;

    private final BackupConfig config;
    private final MemberDirectory directory;
    private final Supplier<@Nullable OpenChain> openChain;
    private final InstantSource clock;
    private final Retention retention = new Retention(this::linkPeers);
    private final Backoff backoff = ContinuousBackup.newBackoff();
    /** Files that failed their checksum. Later runs read only names and footers, and would miss that. */
    private final Set<Location> corrupt = new HashSet<>();

    /** Intact increments that ended a range when all files were verified. Their names may not show that gap. */
    private final Set<Location> suspect = new HashSet<>();

    /** Each attempt downloads a snapshot, so a refused one is not repeated in every run. */
    private int runsWithoutPruning;

    private boolean verifyNext;
    private long dueNanos = System.nanoTime();
    private @Nullable Location lastOpen;
    private volatile @Nullable OpenChain checked;
    private volatile int gaps;
    private volatile boolean pruneFailing;

    private interface PeerVisitor {
        void visit(Chain chain) throws IOException;
    }

    public Upkeep(
            BackupConfig config,
            MemberDirectory directory,
            Supplier<@Nullable OpenChain> openChain,
            InstantSource clock) {
        this.config = config;
        this.directory = directory;
        this.openChain = openChain;
        this.clock = clock;
    }

    /** Whether a listing has shown a snapshot and all increments after it. */
    boolean isRestorable() {
        OpenChain open = openChain.get();
        return open != null && open.equals(checked) && open.isRestorable();
    }

    int gaps() {
        return gaps;
    }

    boolean isPruneFailing() {
        return pruneFailing;
    }

    void runSoon() {
        runsWithoutPruning = 0;
        dueNanos = System.nanoTime();
    }

    /** Makes the next run verify every file. */
    void suspectCorruption() {
        verifyNext = true;
    }

    void runIfDue() {
        if (System.nanoTime() - dueNanos < 0) {
            return;
        }
        long pause = TimeUnit.MILLISECONDS.toNanos(Longs.constrainToRange(
                config.interval().toMillis() * INCREMENTS_PER_RUN, MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
        try {
            run(clock.millis() - config.retention().toMillis());
        } catch (IOException | RuntimeException failure) {
            LOG.warn("failed to read the backup dir={} error={}", directory.path(), failure.toString());
            checked = null;
            pause = backoff.nextNanos(System.nanoTime());
        }
        dueNanos = System.nanoTime() + pause;
    }

    public void run(long cutoffMillis) throws IOException {
        List<Location> directories;
        OpenChain open;
        directory.requireMounted();
        synchronized (directory) {
            directories = directory.chains();
            open = openChain.get();
        }
        lastOpen = open == null ? lastOpen : open.directory();
        long written = open == null ? 0 : open.writtenIndex();

        List<Chain> chains = new ArrayList<>();
        for (Location each : directories) {
            chains.add(Chain.read(each, verifyNext, Progress.none(), corrupt, suspect));
        }
        if (verifyNext) {
            for (Chain chain : chains) {
                corrupt.addAll(chain.corruptFiles());
                for (LogRange range : chain.ranges()) {
                    suspect.add(range.increments().getLast().file());
                }
            }
            verifyNext = false;
        }
        directory.requireMounted();
        Timeline own = ownTimeline(chains);
        gaps = own == null ? 0 : countGaps(own);
        if (open != null && open.isRestorable()) {
            check(open, written, chains);
        }
        if (runsWithoutPruning > 0) {
            runsWithoutPruning--;
            return;
        }
        try {
            retention.apply(chains, own, open == null ? null : open.directory(), cutoffMillis);
            pruneFailing = false;
        } catch (IOException | RuntimeException failure) {
            LOG.warn("failed to delete old backups dir={} error={}", directory.path(), failure.toString());
            verifyNext = failure instanceof Retention.CorruptException;
            runsWithoutPruning = verifyNext ? 0 : RUNS_AFTER_FAILED_PRUNING;
            pruneFailing = true;
        }
    }

    /** The timeline of the latest chain with increments, up to the one that this process opened last. */
    private @Nullable Timeline ownTimeline(List<Chain> chains) throws IOException {
        List<Timeline> timelines = Timeline.group(chains, Set.of());
        for (Chain chain : chains.reversed()) {
            for (Timeline timeline : timelines) {
                if (timeline.chains().contains(chain)
                        && (lastOpen == null || chain.directory().name().compareTo(lastOpen.name()) <= 0)) {
                    return timeline;
                }
            }
        }
        return null;
    }

    private void check(OpenChain open, long writtenIndex, List<Chain> chains) {
        boolean reaches = chains.stream()
                .filter(chain -> chain.directory().equals(open.directory()))
                .anyMatch(chain -> !chain.spans().isEmpty() && chain.lastIndex() >= writtenIndex);
        checked = reaches ? open : null;
        if (!reaches) {
            LOG.warn("backup files are missing or corrupt, taking a new snapshot dir={}", open.directory());
            open.forgetSnapshots();
        }
    }

    private int countGaps(Timeline own) {
        RangeSet<Long> missing = TreeRangeSet.create();
        own.gaps().forEach(gap -> missing.add(Range.closedOpen(gap.before() + 1, gap.after())));
        for (Chain chain : own.chains()) {
            // The revisions before the first intact snapshot are lost too, unless retention deleted them.
            if (!chain.problems().isEmpty() && !chain.spans().isEmpty()) {
                missing.add(Range.closedOpen(
                        chain.ranges().getFirst().start().revision(),
                        chain.spans().getFirst().first().revision()));
            }
        }
        Consumer<Span> cover = span -> missing.remove(
                Range.closedOpen(span.first().revision(), span.last().revision() + 1));
        own.spans().forEach(cover);
        if (!missing.isEmpty()) {
            visitPeers(own, peer -> peer.spans().forEach(cover));
        }
        if (missing.asRanges().size() > gaps) {
            LOG.warn("the backup has gaps dir={} revisions={}", directory.path(), missing);
        }
        return missing.asRanges().size();
    }

    /** Records which chains are of this cluster, before retention deletes the common entries that prove it. */
    private void linkPeers(Timeline own) {
        Lineage lineage = own.chains().getLast().lineage();
        visitPeers(own, peer -> {
            Location link = directory.path().resolve(lineage.linkTo(peer.lineage()));
            if (!link.exists()) {
                new Marker(Map.of()).write(link);
            }
        });
    }

    /** Visits the other members' chains of a timeline. The member may lack the permission to read them. */
    private void visitPeers(Timeline own, PeerVisitor visitor) {
        try {
            for (Location neighbor : directory.neighbors()) {
                for (Location each : MemberDirectory.chainsIn(neighbor)) {
                    Chain chain = Chain.read(each);
                    if (own.sharesEntryWith(chain)) {
                        visitor.visit(chain);
                    }
                }
            }
        } catch (IOException failure) {
            LOG.warn("cannot compare with the backups of other members error={}", failure.toString());
        }
    }
}
