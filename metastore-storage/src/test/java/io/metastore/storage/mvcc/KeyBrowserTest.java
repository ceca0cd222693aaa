package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.KeyBrowser.Child;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@net.jqwik.api.Tag("long")
class KeyBrowserTest {
    private static final Key EMPTY = Key.of("");
    private static final byte[] ALPHABET = {0, '/', '0', (byte) 0xff};

    @Test
    @Tag("long")
    void searchTakesBoundedStepsThroughLiveVisibleKeys() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        store.apply(txn -> {
            for (int i = 10_000; i < 25_000; i++) {
                txn.put(Key.of("k" + i), ByteString.EMPTY, 0);
            }
        });
        store.apply(txn -> txn.deleteRange(KeyRange.ofKey(Key.of("k22000")), null));
        List<KeyRange> visible = List.of(KeyRange.ofPrefix(Key.of("k1")), new KeyRange(Key.of("k21"), null));

        List<String> steps = new ArrayList<>();
        for (Key from = EMPTY; from != null; ) {
            KeyBrowser.Matches step = new KeyBrowser(store.mvcc)
                    .search(Key.of("k"), key -> text(key).matches("k2.000"), from, 2, visible);
            steps.add(step.scanned() + " "
                    + step.keys().stream().map(KeyBrowserTest::text).toList());
            from = step.next();
        }

        assertThat(steps).containsExactly("10000 []", "2000 [k21000, k23000]", "1999 [k24000]");
    }

    @Property(tries = 200)
    void pagesEqualAScanOfTheVisibleKeys(@ForAll long seed) {
        Random random = new Random(seed);
        StoreFixture store = new StoreFixture(new MemoryEngine());
        store.apply(txn -> {
            for (int i = random.nextInt(3000); i > 0; i--) {
                txn.put(key(random, 1 + random.nextInt(8)), ByteString.copyFrom(new byte[random.nextInt(50)]), 0);
            }
        });
        store.apply(txn -> txn.deleteRange(KeyRange.ofPrefix(key(random, 2)), null));
        List<Key> bounds = Stream.generate(() -> key(random, 3))
                .distinct()
                .limit(3)
                .sorted()
                .toList();
        List<KeyRange> visible = List.of(new KeyRange(bounds.get(0), bounds.get(1)), new KeyRange(bounds.get(2), null));
        Key prefix = key(random, random.nextInt(2));
        Key delimiter = key(random, random.nextInt(3));
        Map<Key, List<Integer>> sizes = new TreeMap<>();
        store.mvcc.read(view -> view.forEachHead(KeyRange.ofPrefix(prefix), head -> {
            if (visible.stream().anyMatch(range -> range.contains(head.key()))) {
                int at = delimiter.length() == 0 ? -1 : text(head.key()).indexOf(text(delimiter), prefix.length());
                Key name = at < 0 ? head.key() : Key.of(Arrays.copyOf(head.key().bytes(), at + delimiter.length()));
                sizes.computeIfAbsent(name, absent -> new ArrayList<>()).add(head.keyValue().length);
            }
            return true;
        }));

        List<Child> children = new ArrayList<>();
        for (Key from = EMPTY; from != null; ) {
            KeyBrowser.Page page = new KeyBrowser(store.mvcc).list(prefix, delimiter, from, 7, visible);
            assertThat(page.children()).hasSizeLessThanOrEqualTo(7);
            children.addAll(page.children());
            from = page.next();
        }

        assertThat(children.stream().map(Child::name).toList()).isEqualTo(List.copyOf(sizes.keySet()));
        for (Child child : children) {
            List<Integer> expected = sizes.get(child.name());
            assertThat(child.keys()).isEqualTo(expected.size());
            assertThat(child.bytes())
                    .isCloseTo(
                            expected.stream().mapToLong(size -> size).sum(),
                            withinPercentage(child.bytesExact() ? 0 : 50));
        }
    }

    @ParameterizedTest
    @Tag("long")
    @ValueSource(ints = {5_000, 50_000})
    void engineReadsDoNotGrowWithTheSubtrees(int keysPerChild) {
        InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
        StoreFixture store = new StoreFixture(engine);
        for (String child : List.of("a/", "b/", "deleted/", "e/")) {
            fill(store, child, keysPerChild, 1);
        }
        store.deleteRange("d", "e");
        store.reopen();
        AtomicInteger reads = new AtomicInteger();
        engine.onEachRecord = reads::incrementAndGet;
        engine.beforeGet = reads::incrementAndGet;

        assertThat(topLevel(store, KeyRange.ALL)).hasSize(3).allMatch(child -> child.keys() == keysPerChild);
        assertThat(reads.get()).isBetween(3, 4_500);
    }

    @Test
    @Tag("long")
    void estimateSamplesTheWholeSubtreeButNoHiddenKey() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        fill(store, "p/a", 4000, 80);
        fill(store, "p/b", 4000, 1980);

        assertThat(topLevel(store, KeyRange.ALL).get(0).bytes()).isCloseTo(8_400_000, withinPercentage(15));
        assertThat(topLevel(store, KeyRange.ofPrefix(Key.of("p/a"))).get(0).bytes())
                .isCloseTo(400_000, withinPercentage(5));
    }

    @Test
    @Tag("long")
    void onlyADeletedKeyHasADeletionRevision() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        store.put("deleted", "v");
        long deletion = store.delete("deleted");
        store.put("live", "v");

        assertThat(Stream.of("deleted", "live", "absent")
                        .map(Key::of)
                        .map(key -> new KeyBrowser(store.mvcc).deletionRevision(key, 0)))
                .containsExactly(deletion, 0L, 0L);
    }

    @Test
    void eachEarlierLifeHasItsDeletionRevision() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        store.put("k", "first");
        long first = store.delete("k");
        store.put("other", "v");
        store.put("k", "second");
        long second = store.delete("k");
        store.put("k", "third");

        assertThat(Stream.of(first - 2, first - 1, first, first + 1, second - 1, second, second + 1)
                        .map(revision -> new KeyBrowser(store.mvcc).deletionRevision(Key.of("k"), revision)))
                .containsExactly(0L, 0L, first, first, 0L, second, 0L);
    }

    @Test
    void searchForDeletedKeysPagesAndSkipsLiveAndHiddenOnes() {
        StoreFixture store = new StoreFixture(new MemoryEngine());
        Stream.of("a1", "a2", "a3", "hidden").forEach(key -> store.put(key, "v"));
        Stream.of("a1", "a3", "hidden").forEach(store::delete);
        KeyBrowser browser = new KeyBrowser(store.mvcc);
        List<KeyRange> visible = List.of(KeyRange.ofPrefix(Key.of("a")));

        KeyBrowser.Matches first = browser.searchDeleted(EMPTY, key -> true, EMPTY, 1, visible);

        assertThat(first.keys()).containsExactly(Key.of("a1"));
        assertThat(browser.searchDeleted(EMPTY, key -> true, first.next(), 9, visible))
                .isEqualTo(new KeyBrowser.Matches(List.of(Key.of("a3")), 2, null));
    }

    private static List<Child> topLevel(StoreFixture store, KeyRange visible) {
        return new KeyBrowser(store.mvcc)
                .list(EMPTY, Key.of("/"), EMPTY, 100, List.of(visible))
                .children();
    }

    private static void fill(StoreFixture store, String prefix, int keys, int valueBytes) {
        store.apply(txn -> {
            for (int i = 0; i < keys; i++) {
                txn.put(Key.of(prefix + i), ByteString.copyFrom(new byte[valueBytes]), 0);
            }
        });
    }

    private static Key key(Random random, int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = ALPHABET[random.nextInt(ALPHABET.length)];
        }
        return Key.of(bytes);
    }

    private static String text(Key key) {
        return new String(key.bytes(), StandardCharsets.ISO_8859_1);
    }
}
