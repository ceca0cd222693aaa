package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.storage.engine.MemoryEngine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/**
 * Interleaves a reader, the writer and the compactor at engine calls chosen by a seed. Races that real threads hit once
 * in a million reads occur frequently here.
 *
 * <p>With a cache, a seed is reproducible only within one process, because the cache's hash is randomized at startup.
 */
class InterruptedReadsTest {

    @Property(tries = 100, shrinking = ShrinkingMode.OFF)
    void readsSeeOneRevisionInEveryInterleaving(@ForAll long seed) {
        new Run(seed).simulate();
    }

    private enum Role {
        READER,
        WRITER,
        COMPACTOR
    }

    private static final class Run {
        private static final int[] CACHE_BYTES = {0, 16 << 10, 64 << 10, 256 << 10, 8 << 20};
        /** With this size, the smallest cache holds only some values, and none of the longest. */
        private static final int MAX_VALUE_BYTES = 1200;

        private final Random random;
        private final StoreFixture store;
        private final Set<Role> activeRoles = EnumSet.noneOf(Role.class);
        /**
         * The step budget of the reader, writer and compactor together. Nested steps can far outnumber top-level ones.
         */
        private int stepsLeft = 1000;

        /** The expected keys and values, including uncommitted writes. */
        private final NavigableMap<String, String> model = new TreeMap<>();
        /** The expected keyspace at each revision, recorded before that revision is published. */
        private final List<NavigableMap<String, String>> states = new ArrayList<>();

        Run(long seed) {
            random = new Random(seed);
            int cacheBytes = CACHE_BYTES[random.nextInt(CACHE_BYTES.length)];
            InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
            // Compaction erases three records at a time and computes no hashes, because this test compares none.
            MvccConfig config = new MvccConfig(cacheBytes, 0, 1 << 20, 3, Duration.ZERO, 0, MAX_VALUE_BYTES / 2);
            store = new StoreFixture(engine, config);
            for (long revision = 0; revision <= store.mvcc.currentRevision(); revision++) {
                states.add(new TreeMap<>());
            }
            engine.beforeGet = this::interrupt;
            engine.onEachRecord = this::interrupt;
            engine.beforeWrite = this::interrupt;
            engine.afterWrite = this::interrupt;
        }

        void simulate() {
            while (stepsLeft > 0) {
                step();
            }
        }

        private void interrupt() {
            if (random.nextInt(16) > 0) {
                return;
            }
            try {
                // Run several steps, so that a record can be superseded and erased just before its lookup.
                for (int steps = random.nextInt(6); steps >= 0 && stepsLeft > 0; steps--) {
                    step();
                }
            } catch (RuntimeException failure) {
                // Otherwise the interrupted operation could treat the failure as its own and retry.
                throw new AssertionError("failed while another was interrupted", failure);
            }
        }

        /**
         * Runs one step of the reader, writer or compactor, unless that one is already running or would block on the
         * lock.
         */
        private void step() {
            stepsLeft--;
            Role role = Role.values()[random.nextInt(Role.values().length)];
            boolean waits =
                    role != Role.READER && store.mvcc.state().writeLock().isHeldByCurrentThread();
            if (waits || !activeRoles.add(role)) {
                return;
            }
            switch (role) {
                case READER -> read();
                case WRITER -> write();
                case COMPACTOR -> store.erase();
            }
            activeRoles.remove(role);
        }

        private void write() {
            WriteTxn txn = store.mvcc.writer();
            for (int commands = random.nextInt(3); commands >= 0; commands--) {
                txn.begin();
                for (int changes = random.nextInt(3); changes >= 0; changes--) {
                    change(txn);
                }
                if (random.nextInt(4) == 0) {
                    assertThat(keyValues(txn.range(RangeQuery.of(KeyRange.ALL, 0))))
                            .isEqualTo(List.copyOf(model.entrySet()));
                }
                if (txn.end()) {
                    states.add(new TreeMap<>(model));
                }
            }
            long mark = txn.revision() - random.nextInt(10);
            if (random.nextInt(8) == 0 && mark > Math.max(0, txn.compactedRevision())) {
                txn.compact(mark);
            }
            txn.commit();
        }

        private void change(WriteTxn txn) {
            String name = name();
            Key key = Key.of(name);
            if (random.nextInt(8) > 0) {
                String value = random.nextInt(1000) + "-".repeat(random.nextInt(MAX_VALUE_BYTES));
                txn.put(key, ByteString.copyFromUtf8(value), 0);
                model.put(name, value);
                return;
            }
            KeyRange deleted = random.nextBoolean() ? KeyRange.ofKey(key) : KeyRange.ofPrefix(key);
            txn.deleteRange(deleted, null);
            model.keySet().removeIf(existing -> deleted.contains(Key.of(existing)));
        }

        private void read() {
            switch (random.nextInt(8)) {
                case 0 -> measure();
                case 1 -> follow();
                default -> range();
            }
        }

        private void range() {
            long revision = random.nextBoolean() ? 0 : recentRevision();
            Key key = Key.of(name());
            KeyRange range = switch (random.nextInt(3)) {
                case 0 -> KeyRange.ofKey(key);
                case 1 -> KeyRange.ofPrefix(key);
                default -> KeyRange.ALL;
            };
            SortOrder order = random.nextBoolean() ? SortOrder.NONE : SortOrder.DESCEND;
            int limit = 1 + random.nextInt(40);
            RangeQuery query = new RangeQuery(range, revision, limit, order, SortTarget.KEY, false, false, 0, 0, 0, 0);
            try {
                RangeResult result = store.mvcc.range(query);
                long at = revision == 0 ? result.revision() : revision;
                NavigableMap<String, String> state = states.get((int) at);
                NavigableMap<String, String> inOrder = order == SortOrder.DESCEND ? state.descendingMap() : state;
                List<Map.Entry<String, String>> existing = inOrder.entrySet().stream()
                        .filter(entry -> range.contains(Key.of(entry.getKey())))
                        .toList();
                assertThat(keyValues(result))
                        .as("%s at %d", query, at)
                        .isEqualTo(existing.stream().limit(limit).toList());
                assertThat(result.count()).as("%s at %d", query, at).isEqualTo(existing.size());
            } catch (EtcdException refused) {
                assertThat(refused.error()).isEqualTo(EtcdError.COMPACTED);
                assertThat(revision).isPositive().isLessThan(store.mvcc.compactedRevision());
            }
        }

        /** Checks that replaying the changes onto a past state yields the current state. */
        private void follow() {
            long now = store.mvcc.currentRevision();
            long past = recentRevision();
            NavigableMap<String, String> known = new TreeMap<>(states.get((int) past));
            try {
                StoreFixture.changes(store.mvcc, past + 1, now, Integer.MAX_VALUE, change -> {
                    KeyValue kv = StoreFixture.parse(change.keyValue());
                    if (change.tombstone()) {
                        known.remove(kv.getKey().toStringUtf8());
                    } else {
                        known.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8());
                    }
                });
                assertThat(known).as("from %d to %d", past, now).isEqualTo(states.get((int) now));
            } catch (CompactedException passed) {
                assertThat(past + 1).isLessThan(passed.compactRevision());
            }
        }

        private void measure() {
            PrefixQuery all = new PrefixQuery(Key.of(""), Key.of("/"), 1, 1, PrefixQuery.Order.KEYS);
            PrefixReport report = new PrefixReader(store.mvcc, () -> 0).read(all);
            assertThat(report.total().keys())
                    .as("at %d", report.revision())
                    .isEqualTo(states.get((int) report.revision()).size());
        }

        private long recentRevision() {
            return Math.max(1, store.mvcc.currentRevision() - random.nextInt(8));
        }

        /** Picks a key from a skewed distribution. */
        private String name() {
            return "k" + (int) Math.abs(random.nextGaussian() * 12);
        }

        private static List<Map.Entry<String, String>> keyValues(RangeResult result) {
            return StoreFixture.parse(result).getKvsList().stream()
                    .map(kv ->
                            Map.entry(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8()))
                    .toList();
        }
    }
}
