package io.metastore.bench.load;

import java.util.Locale;

/** Spreads watchers evenly over prefixes and streams. Puts rotate over the prefixes. */
public record WatchPlan(int watchers, int prefixes, int streams, int valueBytes) {
    private static final int KEYS_PER_PREFIX = 100;

    public WatchPlan {
        if (watchers < 1 || prefixes < 1 || streams < 1 || streams > watchers || watchers % prefixes != 0) {
            throw new IllegalArgumentException(watchers + " watchers on " + prefixes + " prefixes over " + streams
                    + " streams: watchers must be a multiple of prefixes, and streams must not exceed watchers");
        }
        if (valueBytes < Long.BYTES) {
            throw new IllegalArgumentException("a watched value needs at least " + Long.BYTES + " bytes");
        }
    }

    int watchersPerPrefix() {
        return watchers / prefixes;
    }

    KeySpace keys(int number) {
        return new KeySpace(String.format(Locale.ROOT, "bench/watch/%06d/", number % prefixes), KEYS_PER_PREFIX);
    }
}
