package io.metastore.storage.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Chooses RocksDB's {@code max_open_files}, which is unbounded by default. */
final class OpenFileLimit {
    /** RocksDB gets an eighth of the descriptors. Connections get three quarters, and the log and JVM the rest. */
    private static final int SHARE = 8;
    /** RocksDB raises smaller values to this. */
    private static final int MIN = 20;

    private static final int MAX = 16_384;
    /** The JVM's descriptor limit on macOS, which has no {@code /proc}. */
    private static final long ASSUMED_LIMIT = 10_240;

    private static final Pattern SOFT_LIMIT = Pattern.compile("Max open files +([0-9]{1,18})");

    private OpenFileLimit() {}

    /** Reads {@code /proc} because loading the JVM's management classes slows down startup. */
    static int forThisProcess() {
        try {
            return parse(Files.readString(Path.of("/proc/self/limits")));
        } catch (IOException noProcFileSystem) {
            return parse("");
        }
    }

    static int parse(String limits) {
        Matcher matcher = SOFT_LIMIT.matcher(limits);
        long descriptors = matcher.find() ? Long.parseLong(matcher.group(1)) : ASSUMED_LIMIT;
        return Math.clamp(descriptors / SHARE, MIN, MAX);
    }
}
