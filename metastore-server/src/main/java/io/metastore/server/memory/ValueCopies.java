package io.metastore.server.memory;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps {@code ignore_value} puts within the heap of the in-memory engine. Each stores its key's value again, so it
 * adds much more data than its request shows. Thread-safe.
 */
public final class ValueCopies {
    private final MvccStore store;
    private final OptionalLong engineBytes;
    private final AtomicLong inFlightBytes = new AtomicLong();

    /**
     * Creates the guard of one member.
     *
     * @param engineBytes the heap for data; empty for an engine on disk
     */
    public ValueCopies(MvccStore store, OptionalLong engineBytes) {
        this.store = store;
        this.engineBytes = engineBytes;
    }

    /**
     * Reserves the bytes that the command would copy now, and returns them for {@link #release}.
     *
     * @throws io.metastore.api.EtcdException NO_SPACE
     */
    public long reserve(Command command) {
        long bytes = engineBytes.isEmpty() ? 0 : copiedBy(command);
        if (bytes > 0 && inFlightBytes.addAndGet(bytes) + store.dbSize().inUse() > engineBytes.getAsLong()) {
            release(bytes);
            throw EtcdError.NO_SPACE.exception();
        }
        return bytes;
    }

    public void release(long bytes) {
        if (bytes > 0) {
            inFlightBytes.addAndGet(-bytes);
        }
    }

    private long copiedBy(Command command) {
        if (command instanceof Command.Asked asked) {
            return copiedBy(asked.command());
        }
        if (command instanceof Command.Txn txn) {
            return copiedBy(txn.request());
        }
        return command instanceof Command.Put put ? copiedBy(put.request()) : 0;
    }

    private long copiedBy(TxnRequest txn) {
        return Math.max(copiedBy(txn.getSuccessList()), copiedBy(txn.getFailureList()));
    }

    private long copiedBy(List<RequestOp> ops) {
        long bytes = 0;
        for (RequestOp op : ops) {
            bytes += op.hasRequestTxn() ? copiedBy(op.getRequestTxn()) : copiedBy(op.getRequestPut());
        }
        return bytes;
    }

    private long copiedBy(PutRequest put) {
        if (!put.getIgnoreValue()) {
            return 0;
        }
        return store.read(view -> {
            Head head = view.head(Key.of(put.getKey()));
            return head == null ? 0 : head.value().size();
        });
    }
}
