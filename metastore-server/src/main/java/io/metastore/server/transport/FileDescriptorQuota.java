package io.metastore.server.transport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How many connections of one kind may be open at a time, in sixteenths of the file descriptors that are free when its sockets
 * begin to listen. A quarter is left for files: a member that cannot open one of its log or state cannot go on (etcd:
 * server/embed/etcd.go, reservedInternalFDNum).
 */
public enum FileDescriptorQuota {
    CLIENTS(10),
    /** At ports of their own for metrics, so that those answer when clients have taken all of theirs. */
    METRICS(1),
    PEERS(1);

    private static final int PARTS = 16;
    /** However few are free, as where many members run in one program: they have to reach each other all the same. */
    private static final int LEAST = 32;

    private static final Path OPEN = Path.of("/proc/self/fd");
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final Pattern MOST = Pattern.compile("Max open files +([0-9]+)");

    private final int parts;

    FileDescriptorQuota(int parts) {
        this.parts = parts;
    }

    /** Of what this process has free now, at least 32; without a bound where the system does not tell. */
    public int connections() {
        return of(freeDescriptors());
    }

    int of(long freeDescriptors) {
        return (int) Math.max(LEAST, Math.min(Integer.MAX_VALUE, freeDescriptors / PARTS * parts));
    }

    /** Not asked of the JVM's management, which a start need not wait for. */
    private static long freeDescriptors() {
        String[] open = OPEN.toFile().list();
        if (open == null) {
            return Long.MAX_VALUE;
        }
        try {
            Matcher most = MOST.matcher(Files.readString(LIMITS));
            return most.find() ? Long.parseLong(most.group(1)) - open.length : Long.MAX_VALUE;
        } catch (IOException notTold) {
            return Long.MAX_VALUE;
        }
    }
}
