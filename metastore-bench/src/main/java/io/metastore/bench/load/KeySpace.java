package io.metastore.bench.load;

import io.metastore.bench.client.Request;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Keys numbered from 0: a prefix and ten digits, so that all have the same length and sort in numeric order. */
public final class KeySpace {
    private static final int DIGITS = 10;

    private final int count;
    private final byte[] prefix;

    public KeySpace(String prefix, int count) {
        if (count < 1) {
            throw new IllegalArgumentException("a key space needs at least one key, not " + count);
        }
        this.count = count;
        this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
    }

    public int count() {
        return count;
    }

    int keyBytes() {
        return prefix.length + DIGITS;
    }

    public byte[] key(int number) {
        byte[] key = Arrays.copyOf(prefix, keyBytes());
        int rest = number;
        for (int i = key.length - 1; i >= prefix.length; i--) {
            key[i] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        return key;
    }

    /** Returns a request for every key with the prefix. */
    public Request.Range all() {
        return Request.prefix(prefix);
    }
}
