package io.metastore.bench.client.jetcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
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
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.Status;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One jetcd client, which is one connection. Many threads may share it; each waits for the answer to its call. */
public final class JetcdClient implements AutoCloseable {
    private static final byte[] ANY_KEY = {'/'};
    /** A server that accepts a connection may still never answer. */
    private static final int LIMIT_SECONDS = 60;

    private final Client client;
    private final KV kv;
    private final Watch watch;

    private JetcdClient(Client client) {
        this.client = client;
        this.kv = client.getKVClient();
        this.watch = client.getWatchClient();
    }

    /** Returns when the server at {@code host:port} has answered. */
    public static JetcdClient connect(String endpoint) throws CallException, InterruptedException {
        // All else is as jetcd has it. Without a connection a call fails instead of waiting for one, perhaps for ever.
        // What a
        // range of a whole prefix brings is more than the usual limit.
        JetcdClient connected = new JetcdClient(Client.builder()
                .endpoints("http://" + endpoint)
                .waitForReady(false)
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build());
        try {
            connected.get(ANY_KEY);
            return connected;
        } catch (CallException | InterruptedException e) {
            connected.close();
            throw e;
        }
    }

    /** Returns the put's revision. */
    public long put(byte[] key, byte[] value) throws CallException, InterruptedException {
        return answer(kv.put(bytes(key), bytes(value))).getHeader().getRevision();
    }

    /** Returns the key's value; null: there is no such key. */
    public byte @Nullable [] get(byte[] key) throws CallException, InterruptedException {
        List<KeyValue> found = answer(kv.get(bytes(key))).getKvs();
        return found.isEmpty() ? null : found.get(0).getValue().getBytes();
    }

    /** Reads the keys that begin so; a limit of 0 is none. Returns how many came. */
    public int range(byte[] prefix, int limit) throws CallException, InterruptedException {
        GetOption option = GetOption.builder().isPrefix(true).withLimit(limit).build();
        return answer(kv.get(bytes(prefix), option)).getKvs().size();
    }

    /** Returns how many keys were deleted. */
    public long delete(byte[] key) throws CallException, InterruptedException {
        return answer(kv.delete(bytes(key))).getDeleted();
    }

    /** Puts the key if its version is 0, else gets it. True: it was put. */
    public boolean create(byte[] key, byte[] value) throws CallException, InterruptedException {
        ByteSequence name = bytes(key);
        return answer(kv.txn()
                        .If(new Cmp(name, Cmp.Op.EQUAL, CmpTarget.version(0)))
                        .Then(Op.put(name, bytes(value), PutOption.DEFAULT))
                        .Else(Op.get(name, GetOption.DEFAULT))
                        .commit())
                .isSucceeded();
    }

    /** Physical: answered when the old revisions are gone, not when they are out of reach. */
    public void compact(long revision, boolean physical) throws CallException, InterruptedException {
        answer(kv.compact(
                revision, CompactOption.builder().withCompactPhysical(physical).build()));
    }

    /** Watches a key, or all that begin with it, from now until this client is closed. Each watcher is a stream of its own. */
    public void watch(byte[] key, boolean prefix, WatchListener listener) {
        WatchOption option =
                WatchOption.builder().isPrefix(prefix).withCreateNotify(true).build();
        var unused = watch.watch(
                bytes(key),
                option,
                Watch.listener(response -> tell(listener, response), error -> listener.failed(error.toString())));
    }

    private static void tell(WatchListener listener, WatchResponse response) {
        if (response.isCreatedNotify()) {
            listener.created();
        }
        for (WatchEvent event : response.getEvents()) {
            KeyValue kv = event.getKeyValue();
            listener.event(
                    event.getEventType() == WatchEvent.EventType.PUT,
                    kv.getModRevision(),
                    kv.getValue().getBytes());
        }
    }

    private static ByteSequence bytes(byte[] source) {
        return ByteSequence.from(source);
    }

    private static <T> T answer(CompletableFuture<T> call) throws CallException, InterruptedException {
        try {
            return call.get(LIMIT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new CallException(e.getCause() == null ? e : e.getCause());
        } catch (TimeoutException e) {
            throw new CallException(Status.DEADLINE_EXCEEDED
                    .withDescription(String.format(Locale.ROOT, "no answer within %d s", LIMIT_SECONDS))
                    .asRuntimeException());
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
