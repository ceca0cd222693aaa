package io.metastore.embedded.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One page of an asynchronous {@link Scan}. */
public interface Page {
    List<KeyValue> entries();

    /** Returns the revision, which all pages of a scan share. */
    long revision();

    boolean hasNext();

    /**
     * Fetches the next page.
     *
     * @throws java.util.NoSuchElementException if this is the last page
     */
    CompletableFuture<Page> next();
}
