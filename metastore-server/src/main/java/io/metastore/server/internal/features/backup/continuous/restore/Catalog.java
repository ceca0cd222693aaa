package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.internal.base.data.DataFiles;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.continuous.Chain;
import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.Lineage;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.Timeline;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Lists the {@link Chain}s and {@link Timeline}s in a set of backup, member or chain directories. */
public final class Catalog {
    private static final int CHAIN_DEPTH = 2;

    private final List<Chain> chains = new ArrayList<>();
    /** By member directory. */
    private final Map<Location, List<String>> problems = new LinkedHashMap<>();

    private final Set<String> links = new HashSet<>();
    private final Set<Location> found = new TreeSet<>(Comparator.comparing(Location::toString));
    /** The chains that members name as their newest, with the time at which they did. */
    private final Map<Location, Long> expected = new LinkedHashMap<>();

    private List<Timeline> timelines = List.of();
    private long lostMillis;

    private Catalog() {}

    /**
     * Reads the chains in the directories.
     *
     * @param verify whether to read all files and leave out the corrupt ones
     */
    public static Catalog read(List<Location> directories, boolean verify, Progress progress) throws IOException {
        Catalog catalog = new Catalog();
        for (Location directory : directories) {
            if (!directory.localPath().map(Files::isDirectory).orElse(true)) {
                throw new IOException(directory + " is not a directory");
            }
            catalog.find(directory, CHAIN_DEPTH);
        }
        if (catalog.found.isEmpty()) {
            throw new IOException("no backup in " + directories);
        }
        catalog.readChains(verify, progress);
        return catalog;
    }

    /** Ignores other backups that are nested in this one, which lie at least one level deeper than its chains. */
    private void find(Location directory, int depth) throws IOException {
        Location.Listing listing = directory.list();
        if (listing.files().stream()
                .anyMatch(file -> Increment.matches(file) || file.name().startsWith(Chain.HEAD))) {
            found.add(directory);
            return;
        }
        if (depth == 0) {
            return;
        }
        boolean isMember = false;
        for (Location file : listing.files()) {
            if (file.name().startsWith(MemberDirectory.LATEST_CHAIN)) {
                expect(file);
                isMember = true;
            } else if (Lineage.isLink(file)) {
                links.add(file.name());
            }
        }
        // The member may have just added the chain that it names.
        for (Location child : (isMember ? directory.list() : listing).directories()) {
            if (!child.name().equals("lost+found")) {
                find(child, isMember ? 0 : depth - 1);
            }
        }
    }

    private List<String> problemsBeside(Location child) {
        return problems.computeIfAbsent(child.parent(), member -> new ArrayList<>());
    }

    private void expect(Location file) throws IOException {
        try {
            Marker marker = Marker.read(file).orElse(null);
            if (marker != null) {
                long millis = marker.get("time");
                expected.put(file.parent().resolve(MemberDirectory.chainName(Instant.ofEpochMilli(millis))), millis);
            }
        } catch (IOException failure) {
            StoreUnavailableException.propagate(failure);
            problemsBeside(file).add(file + ": " + DataFiles.reasonOf(failure));
        }
    }

    private void readChains(boolean verify, Progress progress) throws IOException {
        for (Location directory : found) {
            Chain chain = Chain.read(directory, verify, progress, Set.of(), Set.of());
            chains.add(chain);
            problemsBeside(directory).addAll(chain.problems());
            if (chain.ranges().isEmpty()) {
                lostMillis = Math.max(lostMillis, chain.writtenMillis());
            }
            if (chain.hasSnapshot()) {
                expected.keySet()
                        .removeIf(named -> named.parent().equals(directory.parent())
                                && named.name().compareTo(directory.name()) <= 0);
            }
        }
        expected.forEach((directory, millis) -> {
            problemsBeside(directory)
                    .add(directory + ", the member's newest chain, is missing or has no intact snapshot");
            lostMillis = Math.max(lostMillis, millis);
        });
        timelines = Timeline.group(chains, links);
    }

    List<Timeline> timelines() {
        return timelines;
    }

    int numberOf(Timeline timeline) {
        return timelines.indexOf(timeline) + 1;
    }

    /**
     * The last timeline of each cluster. A timeline continues its parent's cluster if it began after that cluster's end,
     * whereas a copy that ran alongside is another cluster.
     */
    List<Timeline> current() {
        List<List<Timeline>> clusters = new ArrayList<>();
        for (Timeline timeline : timelines) {
            if (isEmptySuccessor(timeline)) {
                continue;
            }
            Optional<Timeline> parent = parentOf(timeline);
            clusters.stream()
                    .filter(cluster -> parent.filter(cluster::contains).isPresent()
                            && cluster.stream().allMatch(timeline::beganAfter))
                    .findAny()
                    .ifPresentOrElse(
                            cluster -> cluster.add(timeline), () -> clusters.add(new ArrayList<>(List.of(timeline))));
        }
        return clusters.stream().map(cluster -> cluster.getLast()).toList();
    }

    /** Members that have lost all volumes found an empty cluster. Without a write, it does not compete with their data. */
    boolean isEmptySuccessor(Timeline timeline) {
        return timeline.origin().isEmpty()
                && timeline.writtenRevision() <= 1
                && problemsOf(List.of(timeline)).isEmpty()
                && timelines.stream().anyMatch(other -> other.writtenRevision() > 1 && timeline.beganAfter(other));
    }

    Optional<Timeline> parentOf(Timeline timeline) {
        return timeline.parentAmong(timelines.subList(0, timelines.indexOf(timeline)));
    }

    /** The member directories that had a backup, but are too damaged to tell of which cluster. */
    List<Location> unidentified() {
        return problems.entrySet().stream()
                .filter(member -> !member.getValue().isEmpty() && !hasMember(timelines, member.getKey()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Whether a chain was written after the time, and is lost. */
    boolean hasLostChainAfter(long millis) {
        return lostMillis > millis;
    }

    /** Describes the corrupt and missing files. */
    public List<String> problems() {
        return problemsOf(timelines);
    }

    /** Leaves out the problems of members that belong only to other timelines. */
    List<String> problemsOf(List<Timeline> selected) {
        return problems.entrySet().stream()
                .filter(member -> hasMember(selected, member.getKey()) || !hasMember(timelines, member.getKey()))
                .flatMap(member -> member.getValue().stream())
                .toList();
    }

    private static boolean hasMember(List<Timeline> timelines, Location member) {
        return timelines.stream()
                .flatMap(timeline -> timeline.chains().stream())
                .anyMatch(chain -> chain.directory().parent().equals(member));
    }

    /** Describes the history that was never backed up in full, for example because the directory was unavailable. */
    List<String> omissions() {
        List<String> omissions = new ArrayList<>();
        chains.stream()
                .filter(chain -> chain.spans().isEmpty())
                .forEach(chain -> omissions.add(chain.directory() + " has no usable snapshot"));
        timelines.forEach(timeline -> timeline.gaps().forEach(gap -> omissions.add(gap.describe())));
        return omissions;
    }
}
