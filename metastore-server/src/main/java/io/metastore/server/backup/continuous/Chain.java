package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Progress;
import io.metastore.server.data.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The contents of a chain directory.
 *
 * @param spans its restorable parts; more than one only if files are corrupt or missing
 */
record Chain(Path directory, List<Span> spans, List<String> problems) {

    /** Reads little more than names and footers. */
    static Chain read(Path directory) throws IOException {
        return read(directory, false, Progress.none());
    }

    /** @param verify whether to read all files and leave out the corrupt ones */
    static Chain read(Path directory, boolean verify, Progress progress) throws IOException {
        List<String> problems = new ArrayList<>();
        List<FullSnapshot> snapshots = new ArrayList<>();
        List<Increment> increments = new ArrayList<>();
        List<Path> files = list(directory);
        for (FullSnapshot snapshot :
                files.stream().flatMap(file -> FullSnapshot.of(file).stream()).toList()) {
            try {
                if (verify) {
                    snapshot.verify(progress);
                }
                snapshots.add(snapshot);
            } catch (IOException failure) {
                report(snapshot.file(), failure, problems);
            }
        }
        List<Path> incrementFiles = files.stream().filter(Chain::isIncrement).toList();
        progress.begin("checking", verify ? bytes(incrementFiles.stream()) : 0);
        long checked = 0;
        for (Path file : incrementFiles) {
            try {
                Increment increment = Increment.open(file);
                if (verify || snapshots.stream().anyMatch(snapshot -> contains(increment, increment, snapshot))) {
                    increment.verify();
                    checked += increment.bodyBytes();
                    progress.at(checked);
                }
                increments.add(increment);
            } catch (IOException failure) {
                report(file, failure, problems);
            }
        }
        progress.end();
        return new Chain(directory, spans(directory, snapshots, increments, problems), problems);
    }

    private static List<Span> spans(
            Path directory, List<FullSnapshot> snapshots, List<Increment> increments, List<String> problems)
            throws IOException {
        if (!snapshots.isEmpty()
                && !increments.isEmpty()
                && snapshots.get(0).index() < increments.get(0).start().index()) {
            problems.add("gap before " + increments.get(0).file());
        }
        List<Span> spans = new ArrayList<>();
        int from = 0;
        for (int to = 1; to <= increments.size(); to++) {
            Increment first = increments.get(from);
            Increment last = increments.get(to - 1);
            if (to < increments.size()) {
                if (increments.get(to).start().equals(last.end())) {
                    continue;
                }
                problems.add("gap after " + last.file() + ", which ends at revision "
                        + last.end().revision());
            }
            List<FullSnapshot> bases = snapshots.stream()
                    .filter(snapshot -> contains(first, last, snapshot))
                    .toList();
            if (!bases.isEmpty()) {
                spans.add(new Span(directory, bases, increments.subList(from, to)));
            }
            from = to;
        }
        return spans;
    }

    private static boolean contains(Increment first, Increment last, FullSnapshot snapshot) {
        return first.start().index() <= snapshot.index()
                && snapshot.index() <= last.end().index();
    }

    /** Retention may delete a file after it was listed. If the file was needed, the gap is reported. */
    private static void report(Path file, IOException failure, List<String> problems) {
        if (!(failure instanceof NoSuchFileException)) {
            problems.add(file + ": " + DataDirectory.reasonOf(failure));
        }
    }

    long lastIndex() {
        return spans.stream().mapToLong(span -> span.last().index()).max().orElse(0);
    }

    static long bytes(Stream<Path> files) {
        return files.mapToLong(file -> file.toFile().length()).sum();
    }

    static boolean isIncrement(Path file) {
        return Increment.NAME.matcher(String.valueOf(file.getFileName())).matches();
    }

    static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
