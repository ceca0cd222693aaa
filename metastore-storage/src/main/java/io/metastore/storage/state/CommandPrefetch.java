package io.metastore.storage.state;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.TxnRequest;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds the keys that a command is likely to look up when it is applied. */
public final class CommandPrefetch {

    private CommandPrefetch() {}

    /** Visits the keys that the command may write. Of a deleted range it visits only the first key. */
    public static void forEachKey(Command command, Consumer<ByteString> action) {
        if (command instanceof Command.Put put) {
            action.accept(put.request().getKey());
        } else if (command instanceof Command.DeleteRange delete) {
            action.accept(delete.request().getKey());
        } else if (command instanceof Command.Txn txn) {
            forEachKey(txn.request(), action);
        } else if (command instanceof Command.Asked asked) {
            forEachKey(asked.command(), action);
        }
    }

    private static void forEachKey(TxnRequest txn, Consumer<ByteString> action) {
        Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .forEach(operation -> {
                    if (operation.hasRequestPut()) {
                        action.accept(operation.getRequestPut().getKey());
                    } else if (operation.hasRequestDeleteRange()) {
                        action.accept(operation.getRequestDeleteRange().getKey());
                    } else if (operation.hasRequestTxn()) {
                        forEachKey(operation.getRequestTxn(), action);
                    }
                });
    }
}
