package io.metastore.server.internal.features.backup.continuous;

import io.metastore.server.internal.base.data.DataFiles;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A chain: one directory of a member's backup, with full snapshots and an unbroken sequence of {@link Increment}s,
 * which are files of log entries.
 */
public final class Chain {
    /** Names the newest increment. It sorts first, so that a copy of a live backup reads it before the increments. */
    public static final String HEAD = "00-head";
    /** Holds the {@link Lineage} and the member's {@link Origin}. A chain that has it must also have a {@link #HEAD}. */
    public static final String ORIGIN = "00-origin";
    /**
     * Has a version for the first new increment after each restart. A store that ignores {@code If-None-Match} lets the
     * previous process's delayed upload replace that increment at any later time, so readers always check where it ends.
     */
    public static final String RESUMED = "00-resumed";
    /** The field of the origin file for {@link OpenChain#seeds}. */
    public static final String SEEDS = "seeds";
    /** The field of the origin file for {@link ContinuousBackup#initialId}. */
    public static final String INITIAL_ID = "initial-id";

    private final Location directory;
    private final List<String> problems = new ArrayList<>();
    private final List<FullSnapshot> snapshots = new ArrayList<>();
    private final List<LogRange> ranges = new ArrayList<>();
    private final List<Span> spans = new ArrayList<>();
    private final List<Location> corruptFiles = new ArrayList<>();
    private Lineage lineage;
    private boolean lacksHead = true;
    private Optional<Origin> origin = Optional.empty();
    private long initialId;
    private long headSequence;
    private long headIndex;
    private long writtenRevision;
    private long writtenMillis;
    private long confirmedUntil;

    private Chain(Location directory) {
        this.directory = directory;
        this.lineage = Lineage.of(directory, Map.of());
    }

    /** Reads the chain mostly from its file names, without verifying the contents. */
    public static Chain read(Location directory) throws IOException {
        return read(directory, false, Progress.none(), Set.of(), Set.of());
    }

    /**
     * Reads the chain in the directory.
     *
     * @param verify whether to read all files and leave out the corrupt ones
     * @param corrupt files to leave out in any case
     * @param suspect increments whose end is compared with the next one's start in any case
     */
    public static Chain read(
            Location directory, boolean verify, Progress progress, Set<Location> corrupt, Set<Location> suspect)
            throws IOException {
        Chain chain = new Chain(directory);
        chain.readMarkers(); // before the listing, because the member may be adding files
        List<Location> files = new ArrayList<>();
        for (Location file : directory.list().files()) {
            if (corrupt.contains(file)) {
                chain.report(file, new IOException("failed its checksum"));
            } else {
                files.add(file);
            }
        }
        List<Location> heads = Overwrites.versions(HEAD, files);
        if (!heads.isEmpty()) {
            chain.readHead(heads.getLast());
        }
        if (chain.lacksHead) {
            chain.problems.add(directory.resolve(HEAD) + " is missing, so the newest increments may be missing too");
        }
        chain.readSnapshots(files, verify, progress);
        chain.readIncrements(files, verify, progress, suspect);
        return chain;
    }

    public static void writeHead(Increment newest, Overwrites overwrites) throws IOException {
        Marker head = new Marker(Map.of(
                "sequence",
                newest.sequence(),
                "index",
                newest.end().index(),
                "revision",
                newest.end().revision(),
                "time",
                newest.end().millis()));
        overwrites.write(newest.file().parent().resolve(HEAD), Increment.number(newest.sequence()), head);
    }

    /** Call it before the increment is uploaded. */
    public static void markResumed(Increment first) throws IOException {
        Location marker = markerOf(first.file().parent(), RESUMED, first.sequence());
        if (!marker.exists()) {
            new Marker(Map.of()).write(marker);
        }
    }

    public static Location markerOf(Location chain, String name, long sequence) {
        return Overwrites.versionOf(chain.resolve(name), Increment.number(sequence));
    }

    public Location directory() {
        return directory;
    }

    /** The runs of consecutive increments. There is more than one only if files are corrupt or missing. */
    public List<LogRange> ranges() {
        return ranges;
    }

    /** The ranges that have a snapshot. */
    public List<Span> spans() {
        return spans;
    }

    public List<String> problems() {
        return problems;
    }

    public List<Location> corruptFiles() {
        return corruptFiles;
    }

    public Lineage lineage() {
        return lineage;
    }

    public Optional<Origin> origin() {
        return origin;
    }

    /** 0 if unknown. */
    public long initialId() {
        return initialId;
    }

    /** The last revision that the member is known to have written here, restorable or not. */
    public long writtenRevision() {
        return writtenRevision;
    }

    /** The last index written to a damaged chain, or else 0. A loss of auth or lease changes does not show in revisions. */
    public long damagedUpToIndex() {
        return problems.isEmpty() ? 0 : headIndex;
    }

    /** The time in the {@link #HEAD} file, or 0. */
    public long writtenMillis() {
        return writtenMillis;
    }

    long confirmedUntil() {
        return confirmedUntil;
    }

    public boolean hasSnapshot() {
        return !snapshots.isEmpty();
    }

    public long lastIndex() {
        return spans.stream().mapToLong(span -> span.last().index()).max().orElse(0);
    }

    private void readMarkers() throws IOException {
        try {
            Optional<Marker> marker = Marker.read(directory.resolve(ORIGIN));
            lacksHead = marker.isPresent();
            Map<String, Long> fields = marker.map(Marker::fields).orElse(Map.of());
            lineage = Lineage.of(directory, fields);
            initialId = fields.getOrDefault(INITIAL_ID, 0L);
            origin = marker.isPresent() ? Origin.of(marker.get()) : Optional.empty();
        } catch (IOException failure) {
            report(directory.resolve(ORIGIN), failure);
        }
        readHead(directory.resolve(HEAD));
    }

    private void readHead(Location file) throws IOException {
        try {
            Marker head = Marker.read(file).orElse(null);
            lacksHead &= head == null;
            if (head != null && head.get("sequence") > headSequence) {
                headSequence = head.get("sequence");
                headIndex = head.fields().getOrDefault("index", 0L);
                writtenRevision = head.get("revision");
                writtenMillis = head.get("time");
            }
        } catch (IOException failure) {
            lacksHead = false;
            report(file, failure);
        }
    }

    private void readSnapshots(List<Location> files, boolean verify, Progress progress) throws IOException {
        for (FullSnapshot snapshot :
                files.stream().flatMap(file -> FullSnapshot.of(file).stream()).toList()) {
            try {
                if (verify) {
                    snapshot.verify(progress);
                }
                snapshots.add(snapshot);
            } catch (IOException failure) {
                report(snapshot.file(), failure);
            }
        }
    }

    private void readIncrements(List<Location> files, boolean verify, Progress progress, Set<Location> suspect)
            throws IOException {
        List<Increment> increments =
                files.stream().filter(Increment::matches).map(Increment::new).toList();
        long newest = increments.isEmpty() ? 0 : increments.getLast().sequence();
        if (newest < headSequence) {
            problems.add(directory + " lacks its newest increments, up to " + Increment.name(headSequence)
                    + " with revision " + writtenRevision);
        }
        if (verify) {
            verifyAll(increments, progress);
        }
        Set<String> resumed = Overwrites.versions(RESUMED, files).stream()
                .map(marker -> marker.name().substring(RESUMED.length() + 1) + Increment.SUFFIX)
                .collect(Collectors.toSet());
        do {
            increments = withoutFailed(increments);
        } while (!trySplit(
                increments,
                each -> verify
                        || suspect.contains(each.file())
                        || resumed.contains(each.file().name())));
        reportGaps();
        Increment last = increments.isEmpty() ? null : increments.getLast();
        // Retention deletes the head of an expired chain before its increments.
        if (last != null
                && problems.isEmpty()
                && last.end().index() < headIndex
                && directory.resolve(HEAD).exists()) {
            problems.add(directory + " lacks its newest entries, up to index " + headIndex);
        }
    }

    private static void verifyAll(List<Increment> increments, Progress progress) throws IOException {
        try (ReadAhead reads = new ReadAhead(increments, "checking", progress)) {
            for (Increment increment : increments) {
                try {
                    reads.next();
                } catch (IOException failure) {
                    requireCorruption(List.of(increment), failure);
                }
            }
        }
    }

    private List<Increment> withoutFailed(List<Increment> increments) throws IOException {
        List<Increment> intact = new ArrayList<>();
        for (Increment increment : increments) {
            if (increment.failure().isPresent()) {
                report(increment.file(), increment.failure().get());
            } else {
                intact.add(increment);
            }
        }
        return intact;
    }

    /** Splits the increments at gaps. Returns false if that reveals a corrupt one. */
    private boolean trySplit(List<Increment> increments, Predicate<Increment> compareFooters) throws IOException {
        ranges.clear();
        spans.clear();
        try {
            int from = 0;
            for (int to = 1; to <= increments.size(); to++) {
                Increment last = increments.get(to - 1);
                if (to == increments.size() || !follows(increments.get(to), last, compareFooters.test(last))) {
                    add(LogRange.of(increments.subList(from, to)));
                    from = to;
                }
            }
            return true;
        } catch (IOException failure) {
            requireCorruption(increments, failure);
            return false;
        }
    }

    /** Whether two increments are contiguous. They still are if only an empty increment between them is missing. */
    private static boolean follows(Increment next, Increment previous, boolean compareFooters) throws IOException {
        return (!compareFooters && next.sequence() == previous.sequence() + 1)
                || next.start().equals(previous.end());
    }

    private static void requireCorruption(List<Increment> increments, IOException failure) throws IOException {
        StoreUnavailableException.propagate(failure);
        if (increments.stream().allMatch(increment -> increment.failure().isEmpty())) {
            throw failure;
        }
    }

    private void add(LogRange range) throws IOException {
        ranges.add(range);
        writtenRevision = Math.max(writtenRevision, range.end().revision());
        confirmedUntil = Math.max(confirmedUntil, range.confirmedUntil());
        List<FullSnapshot> bases = snapshots.stream()
                .filter(snapshot -> range.contains(snapshot.index()))
                .toList();
        if (!bases.isEmpty()) {
            spans.add(Span.of(directory, lineage, bases, range));
        }
    }

    private void reportGaps() {
        if (hasSnapshot()
                && !ranges.isEmpty()
                && snapshots.getFirst().index() < ranges.getFirst().start().index()) {
            problems.add(
                    "gap before " + ranges.getFirst().increments().getFirst().file());
        }
        for (int i = 0; i < ranges.size() - 1; i++) {
            LogRange range = ranges.get(i);
            problems.add("gap after "
                    + range.increments().getLast().file() + ", which ends at revision "
                    + range.end().revision());
        }
    }

    /** Retention may delete a file after it was listed. If the file was needed, the gap is reported. */
    private void report(Location file, IOException failure) throws IOException {
        StoreUnavailableException.propagate(failure);
        if (!(failure instanceof NoSuchFileException)) {
            corruptFiles.add(file);
            problems.add(file + ": " + DataFiles.reasonOf(failure));
        }
    }

    static long bytes(List<Location> files) throws IOException {
        long bytes = 0;
        for (Location file : files) {
            try {
                bytes += file.size();
            } catch (NoSuchFileException deleted) {
                // Retention deleted it after the listing.
            }
        }
        return bytes;
    }
}
