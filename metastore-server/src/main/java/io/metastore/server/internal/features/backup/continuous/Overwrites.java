package io.metastore.server.internal.features.backup.continuous;

import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replaces files in place until the storage refuses that, and from then on writes new files instead. Thread-safe. */
public final class Overwrites {
    private static final Logger LOG = LoggerFactory.getLogger(Overwrites.class);

    private volatile boolean refused;

    public interface Write<T> {
        T to(Location file) throws IOException;
    }

    public boolean areRefused() {
        return refused;
    }

    public <T> T write(Location existing, Location alternative, Write<T> write) throws IOException {
        if (refused) {
            return write.to(alternative);
        }
        try {
            return write.to(existing);
        } catch (IOException failure) {
            if (!StoreUnavailableException.isRefusal(failure)) {
                throw failure;
            }
            T written = write.to(alternative);
            refused = true;
            LOG.info("the backup storage refuses overwrites, adding files instead error={}", failure.getMessage());
            return written;
        }
    }

    /** @param version sorts after those of the marker's earlier contents */
    void write(Location file, String version, Marker marker) throws IOException {
        write(file, versionOf(file, version), target -> {
            if (target.equals(file) || !target.exists()) {
                marker.write(target);
            }
            return marker;
        });
    }

    public static Location versionOf(Location file, String version) {
        return file.parent().resolve(file.name() + "." + version);
    }

    /** The versions of a marker among sorted files, oldest first. */
    public static List<Location> versions(String name, List<Location> files) {
        return files.stream().filter(file -> file.name().startsWith(name + ".")).toList();
    }
}
