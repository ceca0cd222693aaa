package io.metastore.embedded.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The only writer of the watched keys, and the events that its writes must cause. Other threads may read only the counters. */
final class ModelHistory {
    static final List<String> SPACES = List.of("a/", "a0", "b/");

    /** A deletion has the value 0. {@code previous} is the revision of the replaced version, or 0. */
    record Event(long revision, String key, int value, long previous) {}

    private final List<Event> events = new ArrayList<>();
    private final List<Long> revisions = new ArrayList<>();
    private final NavigableMap<String, Event> store = new TreeMap<>();
    volatile int startedWrites;
    volatile long committed = 1;
    volatile long compacted;

    static int hash(byte[] value) {
        return Arrays.hashCode(value) | 1;
    }

    /** Commits one random transaction exactly once. It tries {@code first}, and after a failure {@code fallback}. */
    void write(Random random, MetaStoreClient first, MetaStoreClient fallback) throws InterruptedException {
        List<Op> ops = new ArrayList<>(List.of(Op.put("step", "")));
        Map<String, Integer> changes = new LinkedHashMap<>();
        String prefix = SPACES.get(random.nextInt(SPACES.size())) + random.nextInt(3) + "/";
        if (random.nextInt(25) == 0) {
            ops.add(Op.deletePrefix(prefix));
            store.subMap(prefix, prefix + "~").keySet().forEach(key -> changes.put(key, 0));
        } else {
            boolean large = random.nextInt(16) == 0;
            for (int index : random.ints(large ? 3 : 1 + random.nextInt(12), 0, 30)
                    .distinct()
                    .toArray()) {
                byte[] value = new byte[large ? 120_000 : 16];
                random.nextBytes(value);
                boolean deletes = random.nextInt(6) == 0;
                ops.add(deletes ? Op.delete(prefix + index) : Op.put(prefix + index, value));
                changes.put(prefix + index, deletes ? 0 : hash(value));
            }
        }
        Txn txn = Txn.when(Condition.versionIs("step", startedWrites++))
                .then(ops.toArray(Op[]::new))
                .otherwise(Op.get("step"));
        long revision = commit(txn, first, fallback);
        revisions.add(revision);
        changes.forEach((key, value) -> record(revision, key, value));
        committed = revision;
    }

    private static long commit(Txn txn, MetaStoreClient first, MetaStoreClient fallback) throws InterruptedException {
        boolean mayHaveRun = false;
        for (MetaStoreClient client = first; ; client = fallback) {
            Thread.sleep(5);
            try {
                TxnResult result = client.commit(txn);
                assertThat(result.succeeded() || mayHaveRun)
                        .as("a write is neither repeated nor applied after its rejection")
                        .isTrue();
                return result.succeeded()
                        ? result.revision()
                        : result.get("step").orElseThrow().modRevision();
            } catch (MetaStoreException failure) {
                mayHaveRun |= failure instanceof OutcomeUnknownException;
            }
        }
    }

    private void record(long revision, String key, int value) {
        Event old = store.remove(key);
        Event event = new Event(revision, key, value, old == null ? 0 : old.revision());
        if (value != 0) {
            store.put(key, event);
        }
        if (value != 0 || old != null) {
            events.add(event);
        }
    }

    /** Returns the revision of a write, counted from 0, or the largest long if there was no such write. */
    long revisionOf(int write) {
        return write < revisions.size() ? revisions.get(write) : Long.MAX_VALUE;
    }

    List<Event> events(long fromRevision, Predicate<String> keys) {
        return events.stream()
                .filter(event -> event.revision() >= fromRevision && keys.test(event.key()))
                .toList();
    }

    Map<String, Long> modRevisions(String prefix) {
        Map<String, Long> result = new HashMap<>();
        store.subMap(prefix, prefix + "~").forEach((key, event) -> result.put(key, event.revision()));
        return result;
    }

    /** Returns the hash code of {@link #modRevisions} after each revision. */
    Set<Integer> states(String prefix) {
        Map<String, Long> state = new HashMap<>();
        Set<Integer> states = new HashSet<>();
        long revision = 0;
        for (Event event : events(0, key -> key.startsWith(prefix))) {
            if (event.revision() != revision) {
                states.add(state.hashCode());
                revision = event.revision();
            }
            state.compute(event.key(), (key, old) -> event.value() == 0 ? null : event.revision());
        }
        states.add(state.hashCode());
        return states;
    }
}
