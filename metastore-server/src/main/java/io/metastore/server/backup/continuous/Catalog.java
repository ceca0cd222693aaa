package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The chains in a set of backup, member or chain directories. */
record Catalog(List<Chain> chains) {
    private static final int CHAIN_DEPTH = 2;

    /** Several histories may have the target. */
    static final class AmbiguousException extends IOException {
        private static final long serialVersionUID = 1;

        AmbiguousException(String message) {
            super(message);
        }
    }

    /** @param verify whether to read all files and leave out the corrupt ones */
    static Catalog read(List<Path> directories, boolean verify, Progress progress) throws IOException {
        Set<Path> found = new TreeSet<>();
        for (Path directory : directories) {
            if (!Files.isDirectory(directory)) {
                throw new IOException(directory + " is not a directory");
            }
            find(directory.toAbsolutePath().normalize(), CHAIN_DEPTH, found);
        }
        if (found.isEmpty()) {
            throw new IOException("no backup in " + directories);
        }
        List<Chain> chains = new ArrayList<>();
        for (Path directory : found) {
            chains.add(Chain.read(directory, verify, verify ? progress : Progress.none()));
        }
        return new Catalog(chains);
    }

    private static void find(Path directory, int depth, Set<Path> found) throws IOException {
        for (Path file : Chain.list(directory)) {
            if (Chain.isIncrement(file)) {
                found.add(directory);
            } else if (depth > 0 && Files.isDirectory(file) && !file.endsWith("lost+found")) {
                find(file, depth - 1, found);
            }
        }
    }

    List<Span> spans() {
        return chains.stream().flatMap(chain -> chain.spans().stream()).toList();
    }

    /** Describes the history that was never backed up in full, for example because the directory was unavailable. */
    List<String> omissions() {
        List<String> omissions = new ArrayList<>();
        chains.stream()
                .filter(chain -> chain.spans().isEmpty())
                .forEach(chain -> omissions.add(chain.directory() + " has no usable snapshot"));
        gaps().forEach(gap -> omissions.add(gap.describe()));
        return omissions;
    }

    /** The revisions between two restorable ones. */
    record Gap(long before, long after) {
        String describe() {
            return "no chain has revisions " + (before + 1) + " to " + (after - 1);
        }
    }

    /** The first gap inside one member's backup. Other gaps follow from a revision bump or a replaced member. */
    Optional<Gap> firstLoss() {
        return gaps().stream()
                .filter(gap -> !Collections.disjoint(
                        membersWith(span -> span.last().revision() <= gap.before()),
                        membersWith(span -> span.first().revision() >= gap.after())))
                .findFirst();
    }

    private Set<Path> membersWith(Predicate<Span> test) {
        return spans().stream()
                .filter(test)
                .map(span -> span.directory().resolveSibling("."))
                .collect(Collectors.toSet());
    }

    private List<Gap> gaps() {
        List<Gap> gaps = new ArrayList<>();
        long covered = 0;
        for (Span span : spans().stream()
                .sorted(Comparator.comparingLong(each -> each.first().revision()))
                .toList()) {
            if (covered > 0 && span.first().revision() > covered + 1) {
                gaps.add(new Gap(covered, span.first().revision()));
            }
            covered = Math.max(covered, span.last().revision());
        }
        return gaps;
    }

    List<String> problems() {
        return chains.stream().flatMap(chain -> chain.problems().stream()).toList();
    }

    /**
     * Chooses the span that gets closest to the target.
     *
     * @throws IOException if no span has the target, or if those that do may hold different histories
     */
    Target.Point locate(Target target) throws IOException {
        List<Target.Point> points = new ArrayList<>();
        for (Span span : spans()) {
            target.locate(span).ifPresent(points::add);
        }
        if (points.isEmpty()) {
            throw new IOException(target.describe() + " is not restorable; " + nearest(target));
        }
        points.sort(Comparator.comparingLong(
                        (Target.Point point) -> point.position().index())
                .thenComparingLong(point -> point.span().last().index()));
        for (int i = 0; i < points.size() - 1; i++) {
            if (!leadsToAny(points.get(i), points.subList(i + 1, points.size()))) {
                throw new AmbiguousException(
                        target.describe() + " is in backups that may be of different clusters; pass only one of:"
                                + points.stream()
                                        .map(point -> "\n  " + point.span().directory())
                                        .sorted()
                                        .collect(Collectors.joining()));
            }
        }
        return points.get(points.size() - 1);
    }

    private static boolean leadsToAny(Target.Point point, List<Target.Point> later) throws IOException {
        Position last = point.position();
        if (last.revision() < point.revision()) {
            last = point.span().after(last); // the revision is inside this entry
        }
        for (Target.Point other : later) {
            if (other.span().clusterId() == point.span().clusterId()
                    && other.span().passesThrough(last)) {
                return true;
            }
        }
        return false;
    }

    private String nearest(Target target) throws IOException {
        long before = 0;
        long after = Long.MAX_VALUE;
        for (Span span : spans()) {
            if (target.includes(span.first())) {
                before = Math.max(before, span.lastWhile(target::includes).revision());
            } else {
                after = Math.min(after, span.first().revision());
            }
        }
        if (before > 0) {
            return "the last restorable revision before it is " + before;
        }
        return after == Long.MAX_VALUE
                ? "no chain has an intact snapshot"
                : "the first restorable revision is " + after;
    }
}
