package io.metastore.bench.workload;

import com.google.common.hash.Hashing;
import io.metastore.bench.client.Client;
import io.metastore.bench.client.Client.Entry;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Creates the script of each workload. Keys and values depend only on the plan, so every run does the same work. */
final class Scripts {
    private static final int MIXED_KEYS = 1_000;
    private static final int RANGE_LIMIT = 100;

    private final Plan plan;
    private final String prefix;
    private final String padding;
    /** The keys of W3, with the numbers of their values. Only {@link #prepare} writes to it. */
    private final Map<String, Integer> mixedKeys = new HashMap<>();

    Scripts(Plan plan, String prefix) {
        this.plan = plan;
        this.prefix = prefix;
        byte[] random = new byte[plan.data().valueBytes()];
        new Random(1).nextBytes(random);
        padding = Base64.getEncoder().encodeToString(random).substring(0, random.length);
    }

    /** Writes the keys and creates the watches that the script needs. */
    Script prepare(Client client) {
        return switch (plan.workload()) {
            case W1 -> this::putAndGet;
            case W2 -> this::putNewKey;
            case W3 -> {
                for (int key = 0; key < MIXED_KEYS; key++) {
                    var _ = client.put(key(0, key), value(key));
                    mixedKeys.put(key(0, key), key);
                }
                yield this::mix;
            }
            case W4 -> new WatchScript(plan.data(), prefix, this::padded, client, Client.TIMEOUT);
            case W5 -> this::create;
            case W6 -> this::compaction;
        };
    }

    private String key(int worker, long number) {
        return prefix + "client-" + worker + "/key-" + number;
    }

    private String value(long number) {
        return padded("value-" + number);
    }

    private String padded(String text) {
        return text.length() >= padding.length() ? text : text + padding.substring(text.length());
    }

    private static void expect(Client client, String key, String value) {
        if (!new Entry(key, value).equals(client.get(key))) {
            throw new IllegalStateException("a get of " + key + " did not return the last put");
        }
    }

    private String putAndGet(Client client, int worker, long number) {
        var _ = client.put(key(worker, number), value(number));
        expect(client, key(worker, number), value(number));
        return "pair";
    }

    private String putNewKey(Client client, int worker, long number) {
        var _ = client.put(key(worker, number), value(number));
        return "put";
    }

    /** The keys are bounded, or a faster server would have more to read. Workers share them, so each keeps one value. */
    private String mix(Client client, int worker, long number) {
        int draw = Hashing.murmur3_32_fixed(worker).hashLong(number).asInt();
        int index = Math.floorMod(draw, MIXED_KEYS);
        String key = key(0, index);
        return switch ((int) ((worker + number) % 10)) {
            case 0, 2, 5, 7 -> {
                var _ = client.put(key, value(index));
                yield "put";
            }
            case 1, 3, 6, 8 -> {
                Entry found = client.get(key);
                if (found != null && !found.equals(new Entry(key, value(index)))) {
                    throw new IllegalStateException("a get of " + key + " returned what no worker has put there");
                }
                yield "get";
            }
            case 4 -> {
                checkRange(client.range(prefix, RANGE_LIMIT));
                yield "range";
            }
            default -> {
                client.delete(key);
                yield "delete";
            }
        };
    }

    private void checkRange(List<Entry> entries) {
        if (entries.size() != RANGE_LIMIT) {
            throw new IllegalStateException("a range did not return " + RANGE_LIMIT + " keys");
        }
        String previous = "";
        for (Entry entry : entries) {
            Integer index = mixedKeys.get(entry.key());
            if (index == null || !entry.value().equals(value(index))) {
                throw new IllegalStateException("a range returned what no worker has put, at " + entry.key());
            }
            if (entry.key().compareTo(previous) <= 0) {
                throw new IllegalStateException("a range returned " + entry.key() + " after " + previous);
            }
            previous = entry.key();
        }
    }

    private String create(Client client, int worker, long number) {
        if (!client.create(key(worker, number), value(number))) {
            throw new IllegalStateException("the key " + key(worker, number) + " existed");
        }
        return "txn";
    }

    /** A cycle of 500 operations: 200 puts, 200 overwrites of which the last also compacts, and 100 gets. */
    private String compaction(Client client, int worker, long number) {
        long step = number % 500;
        long cycle = number - step;
        String key = key(worker, cycle + step % 200);
        if (step >= 400) {
            expect(client, key, value(number - 200));
            return "get";
        }
        long revision = client.put(key, value(number));
        if (step < 399) {
            return "put";
        }
        client.compact(revision);
        return "compact";
    }
}
