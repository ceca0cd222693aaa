package io.metastore.storage.state;

import io.metastore.api.rpc.DeleteRangeResponse;
import io.metastore.storage.mvcc.BodyBuilder;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import io.metastore.storage.mvcc.WriteTxn;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds a DeleteRangeResponse while the keys are deleted, and drops it once it exceeds the response limit. */
final class DeleteBody {
    private static final int KEYS_PER_LOAD = 1024;

    private final WriteTxn keys;
    private final List<Head> unloaded = new ArrayList<>();
    private @Nullable BodyBuilder previous;
    private @Nullable ResponseTooLargeException tooLarge;

    DeleteBody(WriteTxn keys) {
        this.keys = keys;
    }

    void addPrevious(Head head) {
        if (tooLarge != null) {
            return;
        }
        try {
            keys.hold(head);
        } catch (ResponseTooLargeException exceeded) {
            tooLarge = exceeded;
            previous = null;
            unloaded.clear();
            return;
        }
        unloaded.add(head);
        if (unloaded.size() == KEYS_PER_LOAD) {
            if (previous == null) {
                previous = new BodyBuilder();
            }
            loadInto(previous);
        }
    }

    /** @throws ResponseTooLargeException if the previous values did not fit */
    ResponseBody build(long deleted) {
        if (tooLarge != null) {
            throw tooLarge;
        }
        BodyBuilder body =
                new BodyBuilder(2 * unloaded.size()).varint(DeleteRangeResponse.DELETED_FIELD_NUMBER, deleted);
        if (previous != null) {
            body.body(previous.build());
        }
        loadInto(body);
        return body.build();
    }

    private void loadInto(BodyBuilder body) {
        keys.loadValues(unloaded);
        unloaded.forEach(head -> body.message(DeleteRangeResponse.PREV_KVS_FIELD_NUMBER, head));
        unloaded.clear();
    }
}
