package io.metastore.bench.client.jetcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.CompactOption;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.Status;
import io.metastore.bench.client.KeyValueView;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.client.WatchListener;
import io.metastore.bench.client.WatchSpec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Translates requests into blocking calls on one jetcd client, which is one connection. Thread-safe. */
final class JetcdConnection implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 60;

    private final Client client;
    private final KV kv;

    JetcdConnection(String host, int port) {
        // Two settings differ from jetcd's defaults: calls fail fast without a connection, and responses have no size
        // limit.
        client = Client.builder()
                .endpoints("http://" + host + ":" + port)
                .waitForReady(false)
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        kv = client.getKVClient();
    }

    Response call(Request request, ResponseCheck check) throws CallException, InterruptedException {
        try {
            return execute(request, check);
        } catch (RuntimeException e) {
            throw new CallException(e);
        }
    }

    private Response execute(Request request, ResponseCheck check) throws CallException, InterruptedException {
        Response response = new Response();
        switch (request) {
            case Request.Put put ->
                response.revision = await(kv.put(bytes(put.key()), bytes(put.value()), option(put)))
                        .getHeader()
                        .getRevision();
            case Request.Range range -> merge(await(kv.get(bytes(range.key()), option(range))), check, response);
            case Request.Txn txn -> {
                TxnResponse result = await(kv.txn()
                        .If(txn.compares().stream()
                                .map(JetcdConnection::compare)
                                .toArray(Cmp[]::new))
                        .Then(operations(txn.success()))
                        .Else(operations(txn.failure()))
                        .commit());
                result.getGetResponses().forEach(range -> merge(range, check, response));
                response.revision = result.getHeader().getRevision();
                response.succeeded = result.isSucceeded();
            }
            case Request.Delete delete ->
                response.count =
                        await(kv.delete(bytes(delete.key()), option(delete))).getDeleted();
            case Request.Compact compact ->
                await(kv.compact(
                        compact.revision(),
                        CompactOption.builder()
                                .withCompactPhysical(compact.physical())
                                .build()));
            case Request.Grant grant
            when grant.id() == 0 ->
                response.leaseId =
                        await(client.getLeaseClient().grant(grant.ttlSeconds())).getID();
            case Request.Revoke revoke -> await(client.getLeaseClient().revoke(revoke.id()));
            default -> throw new UnsupportedOperationException("not supported through jetcd: " + request);
        }
        return response;
    }

    /** Creates a watcher, whose listener is called through the executor, and returns the action that cancels it. */
    Runnable watch(WatchSpec spec, int index, WatchListener listener, Executor executor) {
        WatchOption.Builder option = WatchOption.builder().withCreateNotify(true);

        if (spec.end().length > 0) {
            option.withRange(bytes(spec.end()));
        }
        Watch.Listener adapter = Watch.listener(
                response -> {
                    long now = System.nanoTime();
                    executor.execute(() -> deliver(response, index, listener, now));
                },
                error -> executor.execute(() -> listener.onFailure(error.toString())));
        Watch.Watcher watcher = client.getWatchClient().watch(bytes(spec.key()), option.build(), adapter);
        return watcher::close;
    }

    private static void deliver(WatchResponse response, int index, WatchListener listener, long now) {
        if (response.isCreatedNotify()) {
            listener.onCreated();
        }
        for (WatchEvent event : response.getEvents()) {

            boolean put = event.getEventType() == WatchEvent.EventType.PUT;
            listener.onEvent(index, put, new DecodedKeyValue(event.getKeyValue()), now);
        }
    }

    private static void merge(GetResponse range, ResponseCheck check, Response response) {
        for (KeyValue found : range.getKvs()) {
            KeyValueView view = new DecodedKeyValue(found);
            response.add(view);
            check.onKeyValue(view);
        }
        response.revision = Math.max(response.revision, range.getHeader().getRevision());
        response.count = Math.max(response.count, range.getCount());
        response.more |= range.isMore();
    }

    private static PutOption option(Request.Put put) {
        return PutOption.builder().withLeaseId(put.lease()).build();
    }

    private static DeleteOption option(Request.Delete delete) {
        return delete.end().length == 0
                ? DeleteOption.DEFAULT
                : DeleteOption.builder().withRange(bytes(delete.end())).build();
    }

    private static GetOption option(Request.Range range) {
        GetOption.Builder option = GetOption.builder().withLimit(range.limit()).withKeysOnly(range.keysOnly());
        if (range.end().length > 0) {
            option.withRange(bytes(range.end()));
        }
        return option.build();
    }

    private static Cmp compare(Request.Compare compare) {
        return new Cmp(bytes(compare.key()), Cmp.Op.EQUAL, CmpTarget.version(compare.version()));
    }

    private static Op[] operations(List<Request> requests) {
        return requests.stream().map(JetcdConnection::operation).toArray(Op[]::new);
    }

    private static Op operation(Request request) {
        return switch (request) {
            case Request.Put put -> Op.put(bytes(put.key()), bytes(put.value()), option(put));
            case Request.Range range -> Op.get(bytes(range.key()), option(range));
            case Request.Delete delete -> Op.delete(bytes(delete.key()), option(delete));
            default -> throw new IllegalArgumentException("not a transaction operation: " + request);
        };
    }

    private static ByteSequence bytes(byte[] source) {
        return ByteSequence.from(source);
    }

    private static <T> T await(CompletableFuture<T> call) throws CallException, InterruptedException {
        try {
            return call.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new CallException(e.getCause() == null ? e : e.getCause());
        } catch (TimeoutException e) {
            throw new CallException(Status.DEADLINE_EXCEEDED
                    .withDescription("no response within " + TIMEOUT_SECONDS + " s")
                    .asRuntimeException());
        }
    }

    @Override
    public void close() {

        client.close();
    }
}
