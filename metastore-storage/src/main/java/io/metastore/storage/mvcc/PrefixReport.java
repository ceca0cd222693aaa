package io.metastore.storage.mvcc;

import java.util.List;

/**
 * The key counts and sizes of prefixes at a revision.
 * @param total the total of all queried keys
 * @param prefixes the largest prefixes and their ancestors, in name order
 * @param missing the maximum undercount of any prefix, 0 if all counts are exact; prefixes with no
 * more keys than this may be absent
 * @param keysRead the number of keys read, from which sizes are estimated
 */
public record PrefixReport(long revision, Prefix total, List<Prefix> prefixes, long missing, long keysRead) {

    public PrefixReport {
        prefixes = List.copyOf(prefixes);
    }

    /**
     * The totals of the keys that start with {@code name}.
     * @param depth 0 for the total
     * @param bytes of the marshaled newest versions: keys, values, and their metadata
     * @param bytesExact false if {@code bytes} is an estimate
     */
    public record Prefix(Key name, int depth, long keys, long bytes, boolean bytesExact) {}
}
