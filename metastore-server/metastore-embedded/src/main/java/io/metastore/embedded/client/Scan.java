package io.metastore.embedded.client;

import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * The keys of a prefix or {@link Query} at one revision, in byte order unless the query sets another. Iteration fetches one page at a time, and throws
 * {@link RejectedException} if the revision is compacted meanwhile.
 */
public interface Scan extends Iterable<KeyValue> {
    /** Returns the revision of all pages. A watch from {@code revision() + 1} misses no change. */
    long revision();

    /** Returns the number of keys in all pages. */
    long count();

    default Stream<KeyValue> stream() {
        return StreamSupport.stream(spliterator(), false);
    }
}
