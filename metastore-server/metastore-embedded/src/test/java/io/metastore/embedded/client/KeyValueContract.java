package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.post;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.SecretScanner;
import io.metastore.embedded.client.MetaStoreException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

abstract class KeyValueContract {
    private final Backend backend;
    private final MetaStoreClient client;

    KeyValueContract(Backend backend) {
        this.backend = backend;
        this.client = backend.client();
    }

    @Test
    void putsGetsAndDeletes() {
        long created = client.put("ключ", "a");
        long modified = client.put("ключ", new byte[] {-1, 0});

        KeyValue found = client.get("ключ").orElseThrow();
        assertThat(found.key()).isEqualTo("ключ");
        assertThat(found.valueBytes()).containsExactly(-1, 0);
        assertThat(List.of(found.createRevision(), found.modRevision(), found.version()))
                .containsExactly(created, modified, 2L);
        assertThat(client.delete("ключ")).isTrue();
        assertThat(client.delete("ключ")).isFalse();
        assertThat(client.get("ключ")).isEmpty();
    }

    @Test
    void scanReadsAllPagesAtOneRevision() throws Exception {
        List.of("a", "a/", "a/1", "a/1\0", "a/2", "a/é", "a0").forEach(key -> client.put(key, "v"));
        Scan scan = client.scan("a/", 2);
        Page page = client.async().scan("a/", 3).get();

        assertThat(client.deletePrefix("a/")).isEqualTo(5);

        assertThat(scan.count()).isEqualTo(5);
        assertThat(scan.stream().map(KeyValue::key)).containsExactly("a/", "a/1", "a/1\0", "a/2", "a/é");
        assertThat(page.next().get().entries()).extracting(KeyValue::key).containsExactly("a/2", "a/é");
        assertThat(client.scan("")).extracting(KeyValue::key).containsExactly("a", "a0");
        client.compact(scan.revision() + 1);
        assertRejected(Reason.COMPACTED, () -> scan.forEach(entry -> {}));
    }

    @Test
    void scanPagesPastKeysThatAreNotUtf8() throws Exception {
        post(backend.endpoint(), "kv/put", "{'key':'gA=='}");
        post(backend.endpoint(), "kv/put", "{'key':'gQ=='}");
        assertThat(client.scan("", 1))
                .extracting(entry -> entry.keyBytes()[0] & 0xff)
                .containsExactly(0x80, 0x81);
    }

    @Test
    void prefixHasTheKeysThatContinueWithTheHighestByte() throws Exception {
        String highest = "/".repeat(24); // 18 bytes of 0xff, in Base64
        post(backend.endpoint(), "kv/put", "{'key':'YWJj" + highest + "'}");
        post(backend.endpoint(), "kv/put", "{'key':'" + highest + "'}");
        client.put("abd", "");

        assertThat(client.scan("abc").count()).isEqualTo(1);
        assertThat(client.scan("").count()).isEqualTo(3);
    }

    @Test
    void transactionRunsOneBranch() {
        long revision = client.put("a", "1");
        client.put("old/1", "");
        Txn move = Txn.when(
                        Condition.exists("a"),
                        Condition.absent("b"),
                        Condition.valueIs("a", "1"),
                        Condition.modifiedAt("a", revision))
                .then(Op.delete("a"), Op.deletePrefix("old/"), Op.put("b", "1"))
                .otherwise(Op.get("a"), Op.get("b"));

        TxnResult first = client.commit(move);
        TxnResult second = client.commit(move);

        assertThat(first.succeeded()).isTrue();
        assertThatThrownBy(() -> first.get("a")).isInstanceOf(IllegalArgumentException.class);
        assertThat(second.get("a")).isEmpty();
        assertThat(second.get("b").orElseThrow().modRevision()).isEqualTo(first.revision());
        assertThat(client.scan("").count()).isOne();
        assertThat(move.conditions())
                .noneMatch(condition -> client.commit(Txn.when(condition)).succeeded());
    }

    @Test
    void compareAndSwapKeepsTheLease() {
        assertThat(client.compareAndSwap("k", "", "1")).isFalse();
        assertThat(client.putIfAbsent("k", "0")).isTrue();
        assertThat(client.putIfAbsent("k", "0")).isFalse();
        Lease lease = client.grantLease(Duration.ofHours(1));
        client.put("k", "1", lease);

        assertThat(client.compareAndSwap("k", "1", "2")).isTrue();
        assertThat(client.compareAndSwap("k", "1", "3")).isFalse();
        assertThat(client.get("k").orElseThrow())
                .extracting(KeyValue::value, KeyValue::leaseId)
                .containsExactly("2", lease.id());
    }

    @Test
    void rejectsInvalidRequests() {
        assertThatThrownBy(() -> client.deletePrefix("")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> client.put("\ud800", "v")).hasMessageContaining("surrogate");
        assertThatThrownBy(() -> client.scan("a", 0)).hasMessageContaining("page size");
        assertThatThrownBy(() -> client.grantLease(Duration.ZERO)).hasMessageContaining("time to live");
        assertRejected(Reason.INVALID_REQUEST, () -> client.put("k", new byte[1600 << 10]));
        assertRejected(
                Reason.INVALID_REQUEST,
                () -> client.async().put("k", new byte[8 << 20]).get());
        assertRejected(Reason.INVALID_REQUEST, () -> client.commit(Txn.of(Op.put("k", "1"), Op.put("k", "2"))));
        assertThat(client.scan("")).isEmpty();
    }

    @Test
    void callbacksCanBlockOnFurtherRequests() throws Exception {
        List<CompletableFuture<Boolean>> swaps = IntStream.range(0, 50)
                .mapToObj(i -> client.async()
                        .put("k" + i, "1")
                        .thenApply(revision ->
                                client.async().compareAndSwap("k" + i, "1", "2").join()))
                .toList();
        for (CompletableFuture<Boolean> swap : swaps) {
            assertThat(swap.get()).isTrue();
        }
    }

    @Test
    void enforcesPermissionsAndLogsInAgainAfterRestart() throws Exception {
        MetaStoreClient root = client.withCredentials("root", "open-sesame");
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        root.watch("k", events::add);
        post(backend.endpoint(), "auth/user/add", "{'name':'root','password':'open-sesame'}");
        post(backend.endpoint(), "auth/user/add", "{'name':'guest','password':'guest'}");
        post(backend.endpoint(), "auth/user/grant", "{'user':'root','role':'root'}");
        post(backend.endpoint(), "auth/enable", "{}");
        MetaStoreClient guest = client.withCredentials("guest", "guest");

        assertRejected(Reason.UNAUTHENTICATED, () -> client.get("k"));
        assertRejected(Reason.UNAUTHENTICATED, () -> client.watch("k", events::add));
        assertRejected(
                Reason.UNAUTHENTICATED,
                () -> client.withCredentials("root", "wrong").get("k"));
        assertRejected(Reason.PERMISSION_DENIED, () -> guest.put("k", "v"));
        assertRejected(Reason.PERMISSION_DENIED, () -> guest.watch("k", events::add));
        assertRejected(Reason.PERMISSION_DENIED, () -> guest.lock("k"));
        assertThat(root.put("k", "1")).isEqualTo(events.take().revision());
        backend.restart();
        assertThat(root.put("k", "2")).isEqualTo(events.take().revision());
    }

    @Test
    void queriesStayInTheirNamespace() throws Exception {
        MetaStoreClient app = client.withNamespace("a").withNamespace("pp/");
        List.of("app", "app/", "app0").forEach(key -> client.put(key, "outside"));
        long old = app.commit(Txn.of(Op.put("a", "1"), Op.put("b", "1"), Op.put("c", "1")))
                .revision();
        app.commit(Txn.of(Op.put("b", "2"), Op.delete("c")));

        assertThat(app.read(Query.range("", "b"))).extracting(KeyValue::key).containsExactly("a");
        assertThat(app.read(Query.range("b", "").atRevision(old).inPagesOf(1)))
                .extracting(KeyValue::value)
                .containsExactly("1", "1");
        assertThat(app.read(Query.prefix("").keysOnly()))
                .extracting(KeyValue::value)
                .containsExactly("", "");
        assertThat(app.read(Query.key("b").serializable()))
                .extracting(KeyValue::value)
                .containsExactly("2");
        assertThat(app.count(Query.prefix(""))).isEqualTo(2);
        assertThat(app.async().count(Query.prefix("").atRevision(old)).get()).isEqualTo(3);
        assertThat(client.count(Query.range("", "\0"))).isZero();
        assertRejected(Reason.INVALID_REQUEST, () -> app.read(Query.key("a").atRevision(old + 2)));

        Txn list = Txn.when(Condition.versionIs("b", 2), Condition.versionIs("c", 0))
                .then(Op.get("a"), Op.deletePrefix("a"), Op.put("b", "3"), Op.put("d", ""), Op.getPrefix(""));
        assertThat(app.commit(list).getPrefix("")).extracting(KeyValue::key).containsExactly("b", "d");
        assertThatThrownBy(() -> app.commit(list).getPrefix("")).hasMessageContaining("did not read the prefix");
        assertThat(client.scan("")).extracting(KeyValue::key).containsExactly("app", "app/", "app/b", "app/d", "app0");
    }

    @Test
    void transactionResultTellsAKeyFromAPrefix() {
        client.put("p/1", SecretScanner.VALUE);

        TxnResult ofKey = client.commit(Txn.of(Op.get("p/")));
        TxnResult ofPrefix = client.commit(Txn.of(Op.getPrefix("p")));

        assertThatThrownBy(() -> ofKey.getPrefix("p/")).hasMessageContaining("did not read the prefix p/");
        assertThat(ofPrefix.getPrefix("p/")).map(KeyValue::value).containsExactly(SecretScanner.VALUE);
    }
}
