package io.metastore.bench.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.CompactOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The client on jetcd. Unlike by default, its calls fail at once without a connection, and responses have no limit. */
final class JetcdClient implements Client {
    private final io.etcd.jetcd.Client client;
    private final KV kv;

    JetcdClient(Connection connection, int member) {
        URI url = connection.members().get(member);
        ClientBuilder builder = io.etcd.jetcd.Client.builder()
                .endpoints(url)
                // Otherwise jetcd expects the name "etcd" in the server's certificate.
                .authority(url.getAuthority())
                .waitForReady(false)
                .maxInboundMessageSize(Integer.MAX_VALUE);
        if (connection.tls() != null) {
            builder.sslContext(connection.tls());
        }
        if (connection.login() != null) {
            builder.user(bytes(connection.login().user()))
                    .password(bytes(connection.login().password()));
        }
        client = builder.build();
        kv = client.getKVClient();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private static <T> T await(CompletableFuture<T> call) {
        return call.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    @Override
    public long put(String key, String value) {
        return await(kv.put(bytes(key), bytes(value))).getHeader().getRevision();
    }

    @Override
    public @Nullable Entry get(String key) {
        List<KeyValue> found = await(kv.get(bytes(key))).getKvs();
        return found.isEmpty() ? null : entry(found.getFirst());
    }

    private static Entry entry(KeyValue kv) {
        return new Entry(kv.getKey().toString(UTF_8), kv.getValue().toString(UTF_8));
    }

    @Override
    public void delete(String key) {
        var _ = await(kv.delete(bytes(key)));
    }

    @Override
    public List<Entry> range(String prefix, int limit) {
        GetOption option = GetOption.builder().isPrefix(true).withLimit(limit).build();
        return await(kv.get(bytes(prefix), option)).getKvs().stream()
                .map(JetcdClient::entry)
                .toList();
    }

    @Override
    public boolean create(String key, String value) {
        return await(kv.txn()
                        .If(new Cmp(bytes(key), Cmp.Op.EQUAL, CmpTarget.version(0)))
                        .Then(Op.put(bytes(key), bytes(value), PutOption.DEFAULT))
                        .Else(Op.get(bytes(key), GetOption.DEFAULT))
                        .commit())
                .isSucceeded();
    }

    @Override
    public void compact(long revision) {
        var _ = await(kv.compact(
                revision, CompactOption.builder().withCompactPhysical(true).build()));
    }

    @Override
    public void watch(String prefix, Listener listener) {
        CompletableFuture<Void> created = new CompletableFuture<>();
        Watch.Listener adapter = Watch.listener(
                response -> {
                    created.complete(null);
                    response.getEvents()
                            .forEach(event ->
                                    listener.onPut(event.getKeyValue().getModRevision(), entry(event.getKeyValue())));
                },
                failure -> {
                    created.completeExceptionally(failure);
                    listener.onFailure(failure);
                });
        WatchOption option =
                WatchOption.builder().isPrefix(true).withCreateNotify(true).build();
        // Closing the client closes its watchers.
        var _ = client.getWatchClient().watch(bytes(prefix), option, adapter);
        await(created);
    }

    @Override
    public void close() {
        client.close();
    }
}
