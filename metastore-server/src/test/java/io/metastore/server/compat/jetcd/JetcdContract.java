package io.metastore.server.compat.jetcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.PutResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.GetOption.SortOrder;
import io.etcd.jetcd.options.GetOption.SortTarget;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.stub.StreamObserver;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The behavior that jetcd applications can rely on. The tests share a member, and each starts without keys. */
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(value = 3, unit = TimeUnit.MINUTES)
abstract class JetcdContract {

    private static final Duration BOUND = Duration.ofSeconds(30);

    private ProcessMember member;
    private Client client;
    private KV kv;
    /** The revision before the first write of the test. */
    private long emptyAt;

    abstract Program program();

    @BeforeAll
    void start(@TempDir Path directory) {
        member = new ProcessMember(program(), directory.resolve("data")).start();
    }

    @BeforeEach
    void connect() throws Exception {
        client = Client.builder().endpoints(URI.create(member.clientUrl())).build();
        kv = client.getKVClient();
        DeleteOption all = DeleteOption.builder().withRange(bytes("\0")).build();
        emptyAt = resultOf(kv.delete(bytes("\0"), all)).getHeader().getRevision();
    }

    @AfterEach
    void disconnect() {
        if (client != null) {
            client.close();
        }
    }

    @AfterAll
    void stop() {
        if (member != null) {
            member.close();
        }
    }

    @Test
    void readsWhatItPut() throws Exception {
        PutResponse put = resultOf(kv.put(bytes("k"), bytes("v1")));
        PutResponse again = resultOf(
                kv.put(bytes("k"), bytes("v2"), PutOption.builder().withPrevKV().build()));

        GetResponse now = resultOf(kv.get(bytes("k")));
        GetResponse before = resultOf(kv.get(
                bytes("k"),
                GetOption.builder().withRevision(put.getHeader().getRevision()).build()));

        assertThat(again.getPrevKv().getValue()).isEqualTo(bytes("v1"));
        assertThat(now.getKvs()).singleElement().satisfies(found -> {
            assertThat(found.getValue()).isEqualTo(bytes("v2"));
            assertThat(found.getVersion()).isEqualTo(2);
            assertThat(found.getModRevision()).isEqualTo(again.getHeader().getRevision());
        });
        assertThat(before.getKvs().get(0).getValue()).isEqualTo(bytes("v1"));
        assertThat(resultOf(kv.get(bytes("none"))).getKvs()).isEmpty();
    }

    @Test
    void listsPrefixesSortedLimitedCounted() throws Exception {
        for (int i = 0; i < 5; i++) {
            resultOf(kv.put(bytes("dir/" + i), bytes("v" + i)));
        }
        resultOf(kv.put(bytes("other"), bytes("x")));

        GetResponse page = resultOf(kv.get(
                bytes("dir/"),
                GetOption.builder()
                        .isPrefix(true)
                        .withSortField(SortTarget.MOD)
                        .withSortOrder(SortOrder.DESCEND)
                        .withLimit(2)
                        .build()));
        GetResponse count = resultOf(kv.get(
                bytes("dir/"),
                GetOption.builder().isPrefix(true).withCountOnly(true).build()));

        assertThat(page.getKvs()).extracting(KeyValue::getKey).containsExactly(bytes("dir/4"), bytes("dir/3"));
        assertThat(page.isMore()).isTrue();
        assertThat(page.getCount()).isEqualTo(5);
        assertThat(count.getKvs()).isEmpty();
        assertThat(count.getCount()).isEqualTo(5);
        assertThat(resultOf(kv.delete(
                                bytes("dir/"),
                                DeleteOption.builder().isPrefix(true).build()))
                        .getDeleted())
                .isEqualTo(5);
    }

    @Test
    void txnSwapsOnlyIfCompareSucceeds() throws Exception {
        resultOf(kv.put(bytes("account"), bytes("100")));
        Cmp unchanged = new Cmp(bytes("account"), Cmp.Op.EQUAL, CmpTarget.value(bytes("100")));

        TxnResponse first = swap(unchanged, "90");
        TxnResponse second = swap(unchanged, "80");

        assertThat(first.isSucceeded()).isTrue();
        assertThat(second.isSucceeded()).isFalse();
        assertThat(second.getGetResponses().get(0).getKvs().get(0).getValue()).isEqualTo(bytes("90"));
    }

    @Test
    void failsWithTheErrorsOfEtcd() throws Exception {
        resultOf(kv.put(bytes("k"), bytes("1")));
        resultOf(kv.put(bytes("k"), bytes("2")));
        resultOf(kv.compact(emptyAt + 2));

        assertThatThrownBy(() -> resultOf(kv.get(
                        bytes("k"),
                        GetOption.builder().withRevision(emptyAt + 1).build())))
                .cause()
                .hasMessageContaining("mvcc: required revision has been compacted");
        assertThatThrownBy(() -> resultOf(kv.put(
                        bytes("k"),
                        bytes("3"),
                        PutOption.builder().withLeaseId(4711).build())))
                .cause()
                .hasMessageContaining("requested lease not found");
        assertThatThrownBy(() -> resultOf(kv.put(bytes(""), bytes("3"))))
                .cause()
                .hasMessageContaining("key is not provided");
    }

    @Test
    void watchesPastAndFuture() throws Exception {
        long from = resultOf(kv.put(bytes("w/1"), bytes("a"))).getHeader().getRevision();
        Events events = new Events();
        WatchOption option = WatchOption.builder()
                .isPrefix(true)
                .withRevision(from)
                .withPrevKV(true)
                .build();
        try (Watch.Watcher watcher = client.getWatchClient().watch(bytes("w/"), option, events)) {
            resultOf(kv.put(bytes("w/1"), bytes("b")));
            resultOf(kv.put(bytes("elsewhere"), bytes("x")));
            resultOf(kv.delete(bytes("w/1")));

            events.await(3);
            assertThat(watcher.isClosed()).isFalse();
        }
        assertThat(events.described()).containsExactly("PUT w/1=a", "PUT w/1=b after a", "DELETE w/1 after b");
    }

    @Test
    void watchOfCompactedHistoryFails() throws Exception {
        for (int i = 0; i < 5; i++) {
            resultOf(kv.put(bytes("k"), bytes("v" + i)));
        }
        resultOf(kv.compact(emptyAt + 4));
        Events events = new Events();
        try (Watch.Watcher watcher = client.getWatchClient()
                .watch(
                        bytes("k"),
                        WatchOption.builder().withRevision(emptyAt + 1).build(),
                        events)) {
            assertThat(watcher).isNotNull();
            Eventually.await(BOUND, () -> "the watch fails", () -> !events.failures.isEmpty());
        }
        assertThat(events.failures.get(0)).isInstanceOf(CompactedException.class);
        assertThat(((CompactedException) events.failures.get(0)).getCompactedRevision())
                .isEqualTo(emptyAt + 4);
    }

    @Test
    void watchResumesAfterServerCrash() throws Exception {
        Events events = new Events();
        try (Watch.Watcher watcher = client.getWatchClient()
                .watch(
                        bytes("w/"),
                        WatchOption.builder()
                                .isPrefix(true)
                                .withRevision(emptyAt + 1)
                                .build(),
                        events)) {
            resultOf(kv.put(bytes("w/1"), bytes("before")));
            events.await(1);

            member.kill();
            member.start();
            Eventually.answer(BOUND, () -> resultOf(kv.put(bytes("w/2"), bytes("after"))));

            events.await(2);
            assertThat(watcher.isClosed()).isFalse();
        }
        // jetcd may retry a put whose response was lost, but no event may be missing or duplicated.
        assertThat(events.described()).startsWith("PUT w/1=before", "PUT w/2=after");
        assertThat(events.revisions()).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void leaseSurvivesWhileKeptAliveAndExpiryDeletesItsKeys() throws Exception {
        long lease = resultOf(client.getLeaseClient().grant(4)).getID();
        resultOf(kv.put(
                bytes("mortal"),
                bytes("v"),
                PutOption.builder().withLeaseId(lease).build()));
        KeepAlives keepAlives = new KeepAlives();
        long granted = System.nanoTime();
        try (var renewal = client.getLeaseClient().keepAlive(lease, keepAlives)) {
            assertThat(renewal).isNotNull();
            Duration twice = Duration.ofSeconds(9);
            Eventually.await(
                    BOUND, () -> "twice the TTL has elapsed", () -> System.nanoTime() - granted > twice.toNanos());
            assertThat(keepAlives.ttls).isNotEmpty().allMatch(ttl -> ttl == 4);
            assertThat(resultOf(kv.get(bytes("mortal"))).getCount()).isEqualTo(1);
            assertThat(resultOf(client.getLeaseClient()
                                    .timeToLive(
                                            lease,
                                            LeaseOption.builder()
                                                    .withAttachedKeys()
                                                    .build()))
                            .getKeys())
                    .containsExactly(bytes("mortal"));
        }
        Eventually.await(
                BOUND,
                () -> "the key is deleted with its lease",
                () -> resultOf(kv.get(bytes("mortal"))).getCount() == 0);
    }

    @Test
    void revokingLeaseDeletesItsKeysImmediately() throws Exception {
        long lease = resultOf(client.getLeaseClient().grant(600)).getID();
        resultOf(kv.put(
                bytes("l"), bytes("v"), PutOption.builder().withLeaseId(lease).build()));

        resultOf(client.getLeaseClient().revoke(lease));

        assertThat(resultOf(kv.get(bytes("l"))).getCount()).isZero();
        assertThatThrownBy(() -> resultOf(client.getLeaseClient().revoke(lease)))
                .cause()
                .hasMessageContaining("requested lease not found");
    }

    @Test
    void supportsClusterAndMaintenanceCalls() throws Exception {
        resultOf(kv.put(bytes("k"), bytes("v")));

        assertThat(resultOf(client.getClusterClient().listMember()).getMembers())
                .singleElement()
                .satisfies(found -> assertThat(found.getClientURIs()).containsExactly(URI.create(member.clientUrl())));
        assertThat(resultOf(client.getMaintenanceClient().statusMember(member.clientUrl()))
                        .getVersion())
                .startsWith("3.7.");
        assertThat(resultOf(client.getMaintenanceClient().hashKV(member.clientUrl(), 0))
                        .getHash())
                .isNotZero();
        assertThat(resultOf(client.getMaintenanceClient().listAlarms()).getAlarms())
                .isEmpty();
        resultOf(client.getMaintenanceClient().defragmentMember(member.clientUrl()));
    }

    private TxnResponse swap(Cmp condition, String value) throws Exception {
        return resultOf(kv.txn()
                .If(condition)
                .Then(Op.put(bytes("account"), bytes(value), PutOption.DEFAULT))
                .Else(Op.get(bytes("account"), GetOption.DEFAULT))
                .commit());
    }

    private static <T> T resultOf(CompletableFuture<T> future) throws Exception {
        return future.get(BOUND.toSeconds(), TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    /** Records what a watch delivers to its listener. */
    private static final class Events implements Watch.Listener {

        private final List<WatchEvent> events = new CopyOnWriteArrayList<>();
        private final List<Throwable> failures = new CopyOnWriteArrayList<>();

        @Override
        public void onNext(io.etcd.jetcd.watch.WatchResponse response) {
            events.addAll(response.getEvents());
        }

        @Override
        public void onError(Throwable failure) {
            failures.add(failure);
        }

        @Override
        public void onCompleted() {}

        void await(int count) {
            Eventually.await(
                    BOUND, () -> "%d events, got %s".formatted(count, described()), () -> events.size() >= count);
        }

        List<String> described() {
            return events.stream().map(Events::described).collect(Collectors.toList());
        }

        List<Long> revisions() {
            return events.stream()
                    .map(event -> event.getKeyValue().getModRevision())
                    .collect(Collectors.toList());
        }

        private static String described(WatchEvent event) {
            boolean put = event.getEventType() == WatchEvent.EventType.PUT;
            String before =
                    event.getPrevKV() == null || event.getPrevKV().getKey().isEmpty()
                            ? ""
                            : " after " + event.getPrevKV().getValue();
            return event.getEventType() + " " + event.getKeyValue().getKey()
                    + (put ? "=" + event.getKeyValue().getValue() : "") + before;
        }
    }

    private static final class KeepAlives implements StreamObserver<LeaseKeepAliveResponse> {

        private final List<Long> ttls = new CopyOnWriteArrayList<>();

        @Override
        public void onNext(LeaseKeepAliveResponse response) {
            ttls.add(response.getTTL());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }
}
