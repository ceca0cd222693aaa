package io.metastore.server.process.faults;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.LoopDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Machine capabilities that faults require. */
enum Means {
    NONE,
    /** A disk for each member: {@link LoopDisk}. */
    DISKS,
    /** An LD_PRELOAD library: {@link Preload}. */
    PRELOAD;

    /** Returns the faults that this machine supports, except failpoint faults. Probes as {@link #areThere} does. */
    static Set<FaultKind> possible(Path directory) {
        Set<FaultKind> possible = EnumSet.allOf(FaultKind.class);
        possible.removeIf(FaultKind::isAtFailpoint);
        for (Means means : values()) {
            if (!means.areThere(directory)) {
                possible.removeIf(kind -> kind.means() == means);
            }
        }
        return possible;
    }

    /**
     * Probes the capability in the directory. If it is missing, prints what is skipped and why, or fails if
     * METASTORE_REQUIRE_FAULTS=1.
     */
    boolean areThere(Path directory) {
        Optional<String> reason = missing(directory);
        if (reason.isEmpty()) {
            return true;
        }
        List<FaultKind> left = Stream.of(FaultKind.values())
                .filter(kind -> kind.means() == this)
                .toList();
        if (Binaries.areFaultsRequired()) {
            throw new AssertionError("%s cannot be injected: %s".formatted(left, reason.get()));
        }
        System.out.printf("skipped: %s: %s%n", left, reason.get());
        return false;
    }

    /** Whether any of the steps needs this capability. */
    boolean areNeededFor(Collection<FaultStep> steps) {
        return steps.stream().anyMatch(step -> step.kind().means() == this);
    }

    private Optional<String> missing(Path directory) {
        return switch (this) {
            case NONE -> Optional.empty();
            case DISKS -> LoopDisk.missing().or(() -> tried(directory));
            case PRELOAD -> Preload.missing();
        };
    }

    private static Optional<String> tried(Path directory) {
        Path image = directory.resolve("trial.img");
        Path mountPoint = directory.resolve("trial");
        try {
            LoopDisk.create(image, mountPoint).close();
            return Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            return Optional.of("no loop devices: " + e.getMessage());
        } finally {
            image.toFile().delete();
            mountPoint.toFile().delete();
        }
    }
}
