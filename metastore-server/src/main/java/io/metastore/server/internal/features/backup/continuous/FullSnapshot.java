package io.metastore.server.internal.features.backup.continuous;

import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.SnapshotChecksum;
import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A snapshot file in etcd's format. Its name holds its applied index and the time at which it was taken. */
public record FullSnapshot(Location file, long index, long millis) {
    private static final Pattern NAME = Pattern.compile("(\\d{16})-(\\d{1,16})\\.db");

    public static String name(long index, long millis) {
        return String.format(Locale.ROOT, "%016d-%d.db", index, millis);
    }

    public static Optional<FullSnapshot> of(Location file) {
        Matcher name = NAME.matcher(file.name());
        return name.matches()
                ? Optional.of(new FullSnapshot(file, Long.parseLong(name.group(1)), Long.parseLong(name.group(2))))
                : Optional.empty();
    }

    public void verify(Progress progress) throws IOException {
        if (!SnapshotChecksum.matches(file, progress)) {
            throw new IOException("truncated, or checksum mismatch");
        }
    }
}
