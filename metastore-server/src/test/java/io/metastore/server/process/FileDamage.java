package io.metastore.server.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * A corruption of one file in a data directory.
 *
 * @param file the path relative to the data directory
 */
record FileDamage(Part part, Path file, String what) {

    private static final int SECTOR_BYTES = 512;
    private static final int MAX_DRAWS = 100;

    /** Groups of files, each chosen with equal probability regardless of size. */
    enum Part {
        LOG_SEGMENT("member/raft/log/.*\\.log"),
        STABLE_MARK("member/raft/log/[^.]*"),
        VOTE("member/raft/meta/.*"),
        IDENTITY("member/identity"),
        STATE_TABLE("member/state/.*\\.(sst|blob)"),
        STATE_MANIFEST("member/state/(MANIFEST.*|CURRENT)"),
        SNAPSHOT_STATE("member/raft/snapshot/[^/]*/state/.*"),
        SNAPSHOT_MANIFEST("member/raft/snapshot/[^/]*/[^/]*");

        private final String names;

        Part(String names) {
            this.names = names;
        }
    }

    private enum Kind {
        BIT_FLIPPED,
        SECTOR_ZEROED,
        CUT_SHORT,
        DELETED,
        /** The file gets the content of another file in its directory. */
        MIXED_UP,
        /** The file gets its content from the member's previous run. */
        STALE
    }

    /**
     * Corrupts one file, which is guaranteed to change.
     *
     * @param earlier an older copy of the directory
     */
    static FileDamage inflict(Path data, Path earlier, Random random) throws IOException {
        Part part = any(List.of(Part.values()), random);
        List<Path> files = FileTrees.files(data).stream()
                .map(data::relativize)
                .filter(file -> file.toString().matches(part.names))
                .toList();
        if (files.isEmpty()) {
            throw new AssertionError("no file of %s among %s".formatted(part, FileTrees.files(data)));
        }
        for (int draw = 0; draw < MAX_DRAWS; draw++) {
            Path file = any(files, random);
            Kind kind = any(List.of(Kind.values()), random);
            Optional<String> what = change(kind, data.resolve(file), earlier.resolve(file), random);
            if (what.isPresent()) {
                return new FileDamage(part, file, what.get());
            }
        }
        throw new AssertionError("nothing can be damaged in " + files);
    }

    /** Returns empty if this kind of corruption would not change the file. */
    private static Optional<String> change(Kind kind, Path file, Path earlier, Random random) throws IOException {
        byte[] before = Files.readAllBytes(file);
        // Most of a log segment is preallocated space.
        int used = before.length;
        while (used > 0 && before[used - 1] == 0) {
            used--;
        }
        if (used == 0) {
            return Optional.empty();
        }
        int at = random.nextInt(used);
        byte[] after = before.clone();
        String what = kind + " at " + at;
        switch (kind) {
            case BIT_FLIPPED -> after[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            case SECTOR_ZEROED -> {
                int start = at - at % SECTOR_BYTES;
                Arrays.fill(after, start, Math.min(after.length, start + SECTOR_BYTES), (byte) 0);
            }
            case CUT_SHORT -> after = Arrays.copyOf(before, at);
            case DELETED -> {
                Files.delete(file);
                return Optional.of(kind.name());
            }
            case MIXED_UP -> {
                Path other = any(FileTrees.files(file.getParent()), random);
                after = Files.readAllBytes(other);
                what = kind + " with " + other.getFileName();
            }
            case STALE -> {
                after = Files.exists(earlier) ? Files.readAllBytes(earlier) : before;
                what = kind.name();
            }
        }
        if (Arrays.equals(after, before)) {
            return Optional.empty();
        }
        Files.write(file, after);
        return Optional.of(what);
    }

    private static <T> T any(List<T> all, Random random) {
        return all.get(random.nextInt(all.size()));
    }

    @Override
    public String toString() {
        return file + " " + what;
    }
}
