package io.metastore.server.internal.net.transport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The connection limit for each kind of listener, in sixteenths of the file descriptors that are
 * free when it starts. A quarter is reserved for files, because failing to open a log or state file
 * is fatal (etcd: server/embed/etcd.go, reservedInternalFDNum).
 */
public enum FileDescriptorQuota {
    CLIENTS(10),
    /**
     * Dedicated metrics ports, which must respond even when clients have exhausted their quota.
     */
    METRICS(1),
    PEERS(1);

    private static final int PARTS = 16;
    /**
     * Members must reach each other even if few descriptors are free, as when many run in one
     * process.
     */
    private static final int MINIMUM = 32;

    private static final Path OPEN = Path.of("/proc/self/fd");
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final Pattern LIMIT_PATTERN = Pattern.compile("Max open files +([0-9]+)");

    private final int parts;

    FileDescriptorQuota(int parts) {
        this.parts = parts;
    }

    /**
     * This share of the currently free descriptors, at least 32. Unlimited if the OS does not
     * report them.
     */
    public int connections() {
        return of(freeDescriptors());
    }

    int of(long freeDescriptors) {
        return Math.clamp(freeDescriptors / PARTS * parts, MINIMUM, Integer.MAX_VALUE);
    }

    /**
     * Avoids the JVM's management beans, which would slow start-up.
     */
    private static long freeDescriptors() {
        String[] open = OPEN.toFile().list();
        if (open == null) {
            return Long.MAX_VALUE;
        }
        try {
            Matcher limitLine = LIMIT_PATTERN.matcher(Files.readString(LIMITS));
            return limitLine.find() ? Long.parseLong(limitLine.group(1)) - open.length : Long.MAX_VALUE;
        } catch (IOException unavailable) {
            return Long.MAX_VALUE;
        }
    }
}
