package io.metastore.storage.mvcc;

import java.util.Locale;

/**
 * Selects the prefixes to measure. A prefix ends with a separator. Its depth is the number of
 * separators after {@code below}, ignoring a leading one: with an empty {@code below}, {@code
 * /registry/} has depth 1.
 * @param below counts only keys with this prefix; empty for all
 * @param separator at least one byte
 * @param depth the maximum depth, 1 to {@link #MAX_DEPTH}
 * @param top the number of prefixes to report, 1 to {@link #MAX_TOP}
 * @param order the ranking criterion
 */
public record PrefixQuery(Key below, Key separator, int depth, int top, Order order) {
    public static final int MAX_DEPTH = 16;
    public static final int MAX_TOP = 10_000;

    /**
     * The ranking criterion.
     */
    public enum Order {
        KEYS,
        BYTES
    }

    public PrefixQuery {
        if (separator.length() == 0 || depth < 1 || depth > MAX_DEPTH || top < 1 || top > MAX_TOP) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "separator '%s', depth %d, top %d", separator, depth, top));
        }
    }

    /**
     * Fills {@code ends} with the end offsets of the key's prefixes and returns their number. The
     * key must start with {@code below}.
     */
    int ends(byte[] key, int[] ends) {
        byte[] separating = separator.bytes();
        int found = 0;
        int at = below.length();
        if (separatesAt(key, at, separating)) {
            at += separating.length;
        }
        while (found < depth && at + separating.length <= key.length) {
            if (separatesAt(key, at, separating)) {
                at += separating.length;
                ends[found++] = at;
            } else {
                at++;
            }
        }
        return found;
    }

    private static boolean separatesAt(byte[] key, int at, byte[] separating) {
        if (at + separating.length > key.length) {
            return false;
        }
        for (int i = 0; i < separating.length; i++) {
            if (key[at + i] != separating[i]) {
                return false;
            }
        }
        return true;
    }
}
