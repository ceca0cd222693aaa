package io.metastore.server.internal.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.rpc.CompactionRequest;
import io.metastore.server.config.BackupConfig;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.continuous.restore.Ancestry;
import io.metastore.server.internal.features.backup.continuous.restore.Catalog;
import io.metastore.server.internal.features.backup.s3.FakeS3;
import io.metastore.server.internal.features.backup.s3.IsolatedSdk;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.process.Eventually;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.state.Command;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A backup to a bucket whose policy refuses some requests. */
@Timeout(120)
@Tag("long")
class RestrictedBucketTest {
    @TempDir
    Path scratch;

    private IsolatedSdk sdk;
    private FakeS3 s3;
    private BackedUpStore store;

    @BeforeEach
    void create() throws IOException {
        sdk = new IsolatedSdk(scratch);
        s3 = new FakeS3(null);
        store = new BackedUpStore(scratch, scratch, new MemoryEngine());
    }

    @AfterEach
    void stop() {
        store.close();
        s3.close();
        sdk.close();
    }

    @ParameterizedTest
    @CsvSource({"refuses overwrites", "requires If-None-Match", "loses responses"})
    void continuesOneChainInAWriteOnceBucket(String policy) throws IOException {
        s3.refusesOverwrites = true;
        s3.rule = (exchange, key) -> {
            boolean put = exchange.getRequestMethod().equals("PUT");
            if (put && policy.equals("loses responses") && key.endsWith("2.inc") && !s3.objects.containsKey(key)) {
                s3.objects.put(key, exchange.getRequestBody().readAllBytes());
                return 500;
            }
            return put
                            && policy.endsWith("Match")
                            && !exchange.getRequestHeaders().containsKey("If-None-Match")
                    ? 403
                    : 0;
        };
        for (String key : List.of("first-key", "last-key")) {
            start();
            store.awaitBackup();
            store.putEach(key);
            store.awaitBackup();
            store.stopBackup();
        }
        assertThat(s3.objects.keySet()).filteredOn(key -> key.endsWith(".db")).hasSize(1);
        assertThat(latestRevision()).isEqualTo(3);

        String tail = s3.objects.keySet().stream()
                .filter(key -> new String(s3.objects.get(key), StandardCharsets.ISO_8859_1).contains("last-key"))
                .findFirst()
                .orElseThrow();
        s3.objects.tailMap(tail).keySet().removeIf(key -> key.endsWith(".inc"));
        assertThatThrownBy(this::latestRevision).hasMessageContaining("accept the loss");
    }

    @ParameterizedTest
    @CsvSource({"PUT,snapshot_failing", "DELETE,prune_failing"})
    void reportsARefusedOperationUntilItSucceeds(String method, String gauge) throws IOException {
        s3.refusesOverwrites = true;
        store.config = new BackupConfig(
                scratch, Duration.ofMillis(50), Duration.ofMillis(100), Duration.ofMillis(100), Optional.empty());
        start();
        store.putEach("a");
        s3.rule = (exchange, key) -> exchange.getRequestMethod().equals(method) && key.endsWith(".db") ? 403 : 0;
        awaitGauge(gauge, 1);
        store.putEach("b");
        s3.rule = (exchange, key) -> 0;
        awaitGauge(gauge, 0);
    }

    @Test
    void resumesAfterAnUploadThatArrivesAfterTheRestart() throws IOException {
        start();
        store.putEach("a");
        store.stopBackup();
        String last = s3.objects.descendingKeySet().stream()
                .filter(key -> key.endsWith(".inc"))
                .findFirst()
                .orElseThrow();
        byte[] late = s3.objects.remove(last);
        s3.rule = (exchange, key) -> {
            if (key.equals(last)) {
                s3.objects.putIfAbsent(last, late);
            }
            return 0;
        };
        start();
        store.putEach("b");

        assertThat(store.directory.chains()).hasSize(1);
        assertThat(latestRevision()).isEqualTo(3);
    }

    /** Otherwise an upload that outlives its process could replace the next process's file. */
    @Test
    void uploadsNewIncrementsOnlyIfAbsent() throws IOException {
        Map<String, Boolean> conditional = new ConcurrentHashMap<>();
        s3.rule = (exchange, key) -> {
            if (exchange.getRequestMethod().equals("PUT") && key.endsWith(".inc")) {
                conditional.putIfAbsent(key, exchange.getRequestHeaders().containsKey("If-None-Match"));
            }
            return 0;
        };
        start();
        store.putEach("a", "b");
        assertThat(conditional.values()).hasSizeGreaterThan(1).containsOnly(true);
    }

    @ParameterizedTest
    @CsvSource({"0,false", "0,true", "2,false"})
    void replacedIncrementCausesANewSnapshotWhereConditionsAreRejected(int laterRestarts, boolean whileStopped)
            throws IOException {
        s3.rule = (exchange, key) -> exchange.getRequestHeaders().containsKey("If-None-Match") ? 501 : 0;
        store.config = new BackupConfig(
                scratch, Duration.ofMillis(50), Duration.ofDays(1), Duration.ofDays(7), Optional.empty());
        start();
        store.putEach("a");
        store.stopBackup();
        Set<String> earlier = Set.copyOf(s3.objects.keySet());
        start();
        store.awaitBackup(); // adds an empty increment, whose mere absence would be no gap
        store.putEach("late-key", "c", "d");
        List<String> added = s3.objects.keySet().stream()
                .filter(key -> key.endsWith(".inc") && !earlier.contains(key))
                .toList();
        byte[] late = added.stream()
                .map(s3.objects::get)
                .filter(file -> new String(file, StandardCharsets.ISO_8859_1).contains("late-key"))
                .findFirst()
                .orElseThrow();
        for (int i = 0; i < laterRestarts; i++) {
            store.stopBackup();
            start();
            store.putEach("e" + i);
            awaitGauge("gaps", 0);
        }
        if (whileStopped) {
            store.stopBackup();
        }
        s3.objects.put(added.get(0), late);
        try (BackupStorage storage = s3.open(BackedUpStore.BOUND, Map.of())) {
            assertThat(Catalog.read(List.of(storage.root()), false, Progress.none())
                            .problems())
                    .anyMatch(problem -> problem.startsWith("gap after"));
        }
        if (whileStopped) {
            start();
        }

        Eventually.await(
                BackedUpStore.BOUND,
                () -> "a second snapshot",
                () -> s3.objects.keySet().stream()
                                .filter(key -> key.endsWith(".db"))
                                .count()
                        >= 2);
        awaitGauge("gaps", 1);
        try (BackupStorage storage = s3.open(BackedUpStore.BOUND, Map.of())) {
            Catalog verified = Catalog.read(List.of(storage.root()), true, Progress.none());
            assertThat(new Ancestry(verified, Ancestry.CURRENT).latest().revision())
                    .isEqualTo(5 + laterRestarts);
        }
    }

    @ParameterizedTest
    @CsvSource({"missing,lacks its newest", "replaced,lacks its newest", "followed,gap after"})
    void lostTailIsReportedEvenIfItHasNoRevision(String fate, String problem) throws IOException {
        start();
        store.putEach("a");
        store.apply(new Command.Compact(
                CompactionRequest.newBuilder().setRevision(2).build()));
        store.awaitBackup();
        store.awaitBackup(); // adds an empty increment
        store.stopBackup();
        try (BackupStorage storage = s3.open(BackedUpStore.BOUND, Map.of())) {
            List<Increment> tail = Chain.read(chainIn(storage)).ranges().get(0).from(2);
            Increment last = tail.get(0);
            Position start = last.start();
            last.file().delete();
            if (!fate.equals("followed")) {
                Chain.writeHead(last, new Overwrites());
                for (Increment increment : tail) {
                    increment.file().delete();
                }
            }
            if (fate.equals("replaced")) {
                try (Increment.Writer empty = new Increment.Writer(last.file(), start, true, bytes -> {})) {
                    empty.publish(1, InSync.NEVER, true);
                }
            }
            assertThat(Chain.read(chainIn(storage)).problems())
                    .singleElement()
                    .asString()
                    .contains(problem);
        }
        assertThatThrownBy(this::latestRevision).hasMessageContaining("--to-revision=2 to accept the loss");
    }

    @Test
    void chainThatIsPrunedDuringItsVerificationIsNotDamaged() throws IOException {
        start();
        store.putEach("a", "b");
        store.stopBackup();
        s3.rule = (exchange, key) -> {
            if (key.endsWith(".db")) {
                s3.objects.clear();
            }
            return 0;
        };
        try (BackupStorage storage = s3.open(BackedUpStore.BOUND, Map.of())) {
            Chain chain = Chain.read(chainIn(storage), true, Progress.none(), Set.of(), Set.of());
            assertThat(chain.ranges()).isEmpty();
            assertThat(chain.problems()).isEmpty();
        }
    }

    @Test
    void restartMarkerExpiresWithItsIncrement() throws IOException {
        for (String key : List.of("a", "b", "c")) {
            start();
            store.putEach(key, key, key);
            store.stopBackup();
            if (key.equals("b")) {
                try (BackupStorage storage = s3.open(BackedUpStore.BOUND, Map.of());
                        SnapshotCopy copy = new SnapshotCopy(store.state)) {
                    copy.write(
                            chainIn(storage).resolve(FullSnapshot.name(copy.index(), store.millis.get())), bytes -> {});
                }
            }
        }
        List<String> markers = restartMarkers();
        assertThat(markers).hasSize(2);

        store.directory =
                new MemberDirectory(s3.open(BackedUpStore.BOUND, Map.of()), "m", 1, store.data, SpaceGuard.of());
        store.prune(store.millis.get());
        store.directory.close();

        assertThat(restartMarkers()).containsExactly(markers.get(1));
        assertThat(latestRevision()).isEqualTo(10);
    }

    private Location chainIn(BackupStorage storage) throws IOException {
        return MemberDirectory.chainsIn(
                        storage.root().resolve(store.directory.path().name()))
                .get(0);
    }

    private List<String> restartMarkers() {
        return s3.objects.keySet().stream()
                .filter(key -> key.contains(Chain.RESUMED))
                .toList();
    }

    private void awaitGauge(String name, int value) {
        Eventually.await(BackedUpStore.BOUND, () -> name + " " + value, () -> {
            store.millis.addAndGet(1000);
            return store.gauge(name) == value;
        });
    }

    private void start() throws IOException {
        store.directory =
                new MemberDirectory(s3.open(BackedUpStore.BOUND, Map.of()), "m", 1, store.data, SpaceGuard.of());
        store.startBackup();
    }

    private long latestRevision() throws IOException {
        try (BackupStorage storage = s3.open(BackedUpStore.BOUND, Map.of())) {
            Catalog catalog = Catalog.read(List.of(storage.root()), true, Progress.none());
            long revision = new Ancestry(catalog, Ancestry.CURRENT).latest().revision();
            assertThat(catalog.problems()).isEmpty();
            return revision;
        }
    }
}
