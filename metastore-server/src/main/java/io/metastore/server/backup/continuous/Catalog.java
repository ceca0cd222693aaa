package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Progress;
import io.metastore.server.backup.store.Location;
import io.metastore.server.backup.store.Marker;
import io.metastore.server.backup.store.StoreUnavailableException;
import io.metastore.server.data.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Lists the {@link Chain}s and {@link Timeline}s in a set of backup, member or chain directories. */
final class Catalog {
    private static final int CHAIN_DEPTH = 2;

    private final List<Chain> chains = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private final Set<Location> found = new TreeSet<>(Comparator.comparing(Location::toString));
    /** The chains that members name as their newest, with the time at which they did. */
    private final Map<Location, Long> expected = new LinkedHashMap<>();

    private List<Timeline> timelines = List.of();
    private long lostMillis;

    private Catalog() {}

    /** @param verify whether to read all files and leave out the corrupt ones */
    static Catalog read(List<Location> directories, boolean verify, Progress progress) throws IOException {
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

    private void find(Location directory, int depth) throws IOException {
        Location.Listing listing = directory.list();
        for (Location file : listing.files()) {
            if (Increment.matches(file) || file.name().equals(Chain.HEAD)) {
                found.add(directory);
                break;
            }
            if (file.name().equals(MemberDirectory.LATEST_CHAIN)) {
                expect(file);
                listing = directory.list(); // the member may have just added that chain
            }
        }
        for (Location child : listing.directories()) {
            if (depth > 0 && !child.name().equals("lost+found")) {
                find(child, depth - 1);
            }
        }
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
            problems.add(file + ": " + DataDirectory.reasonOf(failure));
        }
    }

    private void readChains(boolean verify, Progress progress) throws IOException {
        for (Location directory : found) {
            Chain chain = Chain.read(directory, verify, progress);
            chains.add(chain);
            problems.addAll(chain.problems());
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
            problems.add(directory + ", the member's newest chain, is missing or has no intact snapshot");
            lostMillis = Math.max(lostMillis, millis);
        });
        timelines = Timeline.group(chains);
    }

    List<Timeline> timelines() {
        return timelines;
    }

    int numberOf(Timeline timeline) {
        return timelines.indexOf(timeline) + 1;
    }

    /** The timelines that no other has replaced. Normally there is one. */
    List<Timeline> current() throws IOException {
        List<Timeline> current = new ArrayList<>(timelines);
        for (Timeline later : timelines) {
            for (Timeline earlier : List.copyOf(current)) {
                if (later.replaces(earlier) && mayBeRelated(later, earlier)) {
                    current.remove(earlier);
                }
            }
        }
        return current;
    }

    /**
     * Whether two timelines may belong to one cluster's history. Clusters can share a backup directory, and the restore
     * of one must not hide the others.
     */
    private boolean mayBeRelated(Timeline restored, Timeline other) throws IOException {
        return restored.clusterId() == other.clusterId()
                || parentOf(restored).isEmpty()
                || !Collections.disjoint(clusterIdsOfLineage(restored), clusterIdsOfLineage(other));
    }

    private List<Long> clusterIdsOfLineage(Timeline timeline) throws IOException {
        List<Long> ids = new ArrayList<>();
        for (Timeline each = timeline; each != null; each = parentOf(each).orElse(null)) {
            ids.add(each.clusterId());
        }
        return ids;
    }

    Optional<Timeline> parentOf(Timeline timeline) throws IOException {
        return timeline.parentAmong(timelines.subList(0, timelines.indexOf(timeline)));
    }

    /** Whether a chain was written after the time, and is lost. */
    boolean hasLostChainAfter(long millis) {
        return lostMillis > millis;
    }

    /** Describes the corrupt and missing files. */
    List<String> problems() {
        return problems;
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
