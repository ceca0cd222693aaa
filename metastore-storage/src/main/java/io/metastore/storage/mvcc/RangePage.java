package io.metastore.storage.mvcc;

import org.jspecify.annotations.Nullable;

/**
 * A chunk of a range at a pinned revision: the keys that are next in key order.
 * {@code body} has only {@code kvs} fields (number 2), so its size is the
 * chunk's size. {@code next} is the first key not yet read, null at the end of the range.
 */
public record RangePage(
        ResponseBody body, int kvs, @Nullable Key next) {}
