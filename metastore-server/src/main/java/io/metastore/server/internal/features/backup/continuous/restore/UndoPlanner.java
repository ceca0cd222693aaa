package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.ScratchEngine;
import io.metastore.server.internal.features.backup.undo.SameClusterCheck;
import io.metastore.server.internal.features.backup.undo.UndoPlan;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeQuery;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Replays a backup to find the changes of one revision in a range of keys, and the later puts to those keys. */
record UndoPlanner(long revision, KeyRange keys, Path scratchParent, Progress progress) {

    /** The caller closes the plan. */
    UndoPlan plan(Ancestry ancestry, SameClusterCheck check) throws IOException {
        Target.Point before = ancestry.locate(new Target.BeforeRevision(revision));
        long last = ancestry.lastRevisionOf(before.span());
        UndoPlan plan = new UndoPlan(scratchParent, revision, last, ancestry.clusterIdsWith(before.span()));
        try (ScratchEngine scratch = ScratchEngine.in(scratchParent);
                Replay replay = new Replay(before.span(), before.position(), scratch, progress)) {
            MvccStore store = replay.state().store();
            List<KeyValue> firstChange = new ArrayList<>();
            replay.visitChanges(revision, last, (changed, deleted, change) -> {
                Key key = Key.of(change.getKey());
                if (changed == revision && keys.contains(key)) {
                    KeyValue previous = read(store, key, revision - 1);
                    plan.add(previous, change);
                    if (firstChange.isEmpty()) {
                        firstChange.addAll(List.of(previous, change));
                    }
                } else if (!deleted) {
                    plan.laterPut(key);
                }
            });
            if (!firstChange.isEmpty()) {
                Key key = Key.of(firstChange.get(1).getKey());
                check.compare(key, revision - 1, firstChange.getFirst());
                check.compare(key, revision, firstChange.get(1));
            }
            if (store.compactedRevision() <= last) {
                check.compareOldKeys(last, key -> read(store, key, last));
            }
            return plan;
        } catch (IOException | RuntimeException failure) {
            plan.close();
            throw failure;
        }
    }

    private static KeyValue read(MvccStore store, Key key, long revision) {
        try {
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            store.range(RangeQuery.of(KeyRange.ofKey(key), revision)).body().writeTo(body);
            RangeResponse found = RangeResponse.parseFrom(body.toByteArray());
            return found.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : found.getKvs(0);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
