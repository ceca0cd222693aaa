package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.mvcc.internal.count.PageCounts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The count and the cost of the pages of a list, while other clients write to its range. */
@Tag("long")
class PagedListTest {
    private static final int KEYS = 6000;
    private static final String FIRST = "k";
    private static final String END = "l";

    @TempDir
    Path directory;

    private final NavigableMap<String, Long> modRevisions = new TreeMap<>();
    private StoreFixture store;
    private long steps;

    /** One client's list, and the keys that it has yet to receive according to the model. */
    private final class Listing {
        final RangeRequest.Builder request = RangeRequest.newBuilder().setRevision(store.mvcc.currentRevision());
        final NavigableMap<String, Long> rest;
        final boolean reverse;
        final boolean repeatsLastKey;

        Listing(String from, String to, int limit, boolean reverse, boolean repeatsLastKey) {
            NavigableMap<String, Long> keys =
                    new TreeMap<>(to.equals("\0") ? modRevisions.tailMap(from) : modRevisions.subMap(from, to));
            this.rest = reverse ? keys.descendingMap() : keys;
            this.reverse = reverse;
            this.repeatsLastKey = repeatsLastKey;
            request.setKey(ByteString.copyFromUtf8(from))
                    .setRangeEnd(ByteString.copyFromUtf8(to))
                    .setLimit(limit)
                    .setSortOrder(reverse ? SortOrder.DESCEND : SortOrder.NONE);
        }

        /** The keys of the next page, and the one after them. */
        List<String> ahead() {
            return rest.entrySet().stream()
                    .filter(entry -> entry.getValue() >= request.getMinModRevision())
                    .limit(request.getLimit() + 1)
                    .map(Map.Entry::getKey)
                    .toList();
        }

        /** Returns false after the last page. */
        boolean read(boolean inWrite) {
            RangeQuery query = RangeQuery.fromRequest(request.build());
            RangeResult[] result = new RangeResult[1];
            if (inWrite) {
                store.apply(txn -> result[0] = txn.range(query));
            } else {
                result[0] = store.mvcc.range(query);
            }
            RangeResponse page = StoreFixture.parse(result[0]);
            assertThat(page.getCount()).as("%s", request).isEqualTo(rest.size());
            assertThat(page.getKvsList())
                    .map(found -> found.getKey().toStringUtf8())
                    .isEqualTo(ahead().stream().limit(request.getLimit()).toList());
            return skip();
        }

        /** Passes a page, as if another member had served it. */
        boolean skip() {
            List<String> ahead = ahead();
            if (ahead.size() <= request.getLimit()) {
                return false;
            }
            String last = ahead.get(ahead.size() - 2);
            rest.headMap(last, !repeatsLastKey).clear();
            if (reverse) {
                request.setRangeEnd(ByteString.copyFromUtf8(repeatsLastKey ? last + "\0" : last));
            } else {
                request.setKey(ByteString.copyFromUtf8(repeatsLastKey ? last : last + "\0"));
            }
            return true;
        }
    }

    @ParameterizedTest(name = "on disk {0}, seed {1}")
    @CsvSource({"false, 1", "false, 2", "false, 3", "true, 4", "true, 5"})
    void everyPageAgreesWithTheModel(boolean onDisk, long seed) {
        Random random = new Random(seed);
        try (KvEngine engine =
                onDisk ? RocksEngine.open(directory.resolve("state"), EngineConfig.DEFAULT) : new MemoryEngine()) {
            store = new StoreFixture(engine, MvccConfig.DEFAULT);
            fill(3000);
            List<Listing> listings = new ArrayList<>();
            for (int step = 0; step < 150; step++) {
                while (listings.size() < 6) {
                    listings.add(randomListing(random));
                }
                writeRandomly(random);
                if (random.nextInt(25) == 0) {
                    compact(listings.get(random.nextInt(3)).request.getRevision(), listings);
                }
                if (random.nextInt(50) == 0) {
                    Path checkpoint = directory.resolve("checkpoint" + step);
                    engine.checkpoint(checkpoint);
                    store.mvcc.restore(checkpoint);
                }
                listings.removeIf(listing -> switch (random.nextInt(5)) {
                    case 0 -> false;
                    case 1 -> !listing.skip();
                    case 2 -> !listing.read(true);
                    default -> !listing.read(false);
                });
            }
            store.mvcc.close();
        }
    }

    private Listing randomListing(Random random) {
        Listing listing = new Listing(
                random.nextBoolean() ? FIRST : key(random.nextInt(1500)),
                List.of(END, "\0", key(1500 + random.nextInt(1500))).get(random.nextInt(3)),
                2 + random.nextInt(200),
                random.nextBoolean(),
                random.nextBoolean());
        listing.request.setMinModRevision(random.nextInt(4) == 0 ? 3 : 0);
        return listing;
    }

    private void writeRandomly(Random random) {
        Consumer<WriteTxn> changes = txn -> {
            for (int i = random.nextInt(60); i > 0; i--) {
                int number = random.nextInt(3000);
                if (random.nextInt(5) > 0) {
                    put(txn, key(number));
                } else {
                    delete(txn, key(number), key(number + random.nextInt(5)));
                }
            }
        };
        if (random.nextInt(5) == 0) {
            applyStaged(changes);
        } else {
            store.apply(changes);
        }
    }

    private void compact(long revision, List<Listing> listings) {
        if (revision > store.mvcc.compactedRevision()) {
            store.compact(revision);
            store.erase();
        }
        for (Listing listing : List.copyOf(listings)) {
            if (listing.request.getRevision() < revision) {
                assertThatThrownBy(() -> listing.read(false)).hasMessageContaining("has been compacted");
                listings.remove(listing);
            }
        }
    }

    @Test
    void snapshotWithOtherKeysAtTheSameRevisionReplacesTheCounts() {
        Path checkpoint = directory.resolve("checkpoint");
        store = new StoreFixture(new MemoryEngine());
        fill(50);
        store.engine.checkpoint(checkpoint);
        Listing restored = new Listing(FIRST, END, 10, false, false);
        store = new StoreFixture(new MemoryEngine());
        fill(100);
        new Listing(FIRST, END, 10, false, false).read(false);

        store.mvcc.restore(checkpoint);

        restored.skip();
        assertThat(restored.read(false)).isTrue();
    }

    @ParameterizedTest(name = "reverse {0}, repeats the last key {1}, {2} members")
    @CsvSource({"false, false, 1", "false, true, 1", "true, false, 1", "true, true, 1", "false, false, 2"})
    void busyRangeTakesAtMostTwiceTheEngineSteps(boolean reverse, boolean repeatsLastKey, int members) {
        assertThat(stepsOfTwoLists(true, reverse, repeatsLastKey, members))
                .isLessThanOrEqualTo(2 * stepsOfTwoLists(false, reverse, repeatsLastKey, members));
    }

    /** The lists have the same revision and range, and advance at different speeds. */
    private long stepsOfTwoLists(boolean busy, boolean reverse, boolean repeatsLastKey, int members) {
        InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
        engine.beforeGet = () -> steps++;
        engine.onEachRecord = () -> steps++;
        store = new StoreFixture(engine, StoreFixture.CONFIG.withCache(0, 0));
        modRevisions.clear();
        fill(KEYS);
        List<Listing> listings = new ArrayList<>(List.of(
                new Listing(FIRST, END, 100, reverse, repeatsLastKey),
                new Listing(FIRST, END, 250, reverse, repeatsLastKey)));
        listings.forEach(listing -> listing.read(false));
        if (busy) {
            applyStaged(txn -> {
                for (int i = 0; i < KEYS; i += 40) {
                    put(txn, key(i) + "/new");
                    delete(txn, key(i + 1), key(i + 2));
                }
            });
        }
        steps = 0;
        for (int page = 0; !listings.isEmpty(); page++) {
            boolean here = page % members == 0;
            listings.removeIf(listing -> !(here ? listing.read(false) : listing.skip()));
        }
        return steps;
    }

    @Test
    void onlyTheNewestPageCountsAreKept() {
        PageCounts counts = new PageCounts();
        KeyRange rest = new KeyRange(Key.of(new byte[10_000]), null);
        for (int revision = 1; revision <= 200; revision++) {
            counts.remember(revision, false, rest, 7);
        }
        counts.remember(201, false, new KeyRange(Key.of(new byte[1 << 20]), null), 7);

        assertThat(counts.count(90, false, rest, range -> 0)).isZero();
        assertThat(counts.count(110, false, rest, range -> 0)).isEqualTo(7);
    }

    /** After a staged batch, as after very many small ones, the store can count an earlier revision only by a scan. */
    private void applyStaged(Consumer<WriteTxn> changes) {
        Chunks.limit(store.mvcc, 4000);
        store.apply(changes);
        Chunks.limit(store.mvcc, 6 << 20);
    }

    private void fill(int keys) {
        store.apply(txn -> {
            for (int i = 0; i < keys; i++) {
                put(txn, key(i));
            }
        });
    }

    private void put(WriteTxn txn, String key) {
        txn.put(Key.of(key), ByteString.EMPTY, 0);
        modRevisions.put(key, txn.revision());
    }

    private void delete(WriteTxn txn, String from, String to) {
        txn.deleteRange(new KeyRange(Key.of(from), Key.of(to)), null);
        modRevisions.subMap(from, to).clear();
    }

    private static String key(int number) {
        return FIRST + (10_000 + number);
    }
}
