package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.continuous.SnapshotCopy;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("long")
@Timeout(120)
class RestoredFilesTest extends VolumeScenario {
    private Path unerased;
    private Path erased;

    @Test
    void memberFromAnotherFileOfTheSameRevisionDoesNotServe() throws Exception {
        initial = List.of(a);
        a.launch("new").put("old");
        Path first = Files.move(saveSnapshot(), directory.resolve("first.db"));
        var _ = LeaseGrpc.newBlockingStub(a.voter().channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build());
        Path withLease = saveSnapshot();
        a.wipe();
        initial = List.of(a, b, c);
        restore(first, a);
        restore(first, b);
        restore(withLease, c);

        a.launch("new");
        assertThat(b.launch("new").has("old")).isTrue();
        c.launch("new").assertOtherHistory();
        c.assertRefused("restore all of them from one file");

        restore(first, c.wipe());
        assertThat(c.launch("new").has("old")).isTrue();
    }

    @Test
    void filesFromBeforeAndAfterAnErasureServeTogether() throws Exception {
        saveBeforeAndAfterAnErasure();
        initial = List.of(a.wipe(), b);
        restore(unerased, a);
        restore(erased, b);

        a.launch("new");

        assertThat(b.launch("new").has("old")).isTrue();
    }

    @Test
    void memberThatAnEarlierReleaseRestoredServesWithOneFromTheSameFile() throws Exception {
        saveBeforeAndAfterAnErasure();
        initial = List.of(a.wipe(), b);
        restore(unerased, a);
        restore(unerased, b);
        Location marker = Origin.fileIn(a.dataDir().resolve("member"));
        Map<String, Long> fields =
                new HashMap<>(Marker.read(marker).orElseThrow().fields());
        assertThat(fields.remove("kept-digest")).isNotNull();
        new Marker(fields).write(marker);

        a.launch("new");

        assertThat(b.launch("new").has("old")).isTrue();
    }

    /** A restore that bumps the revision schedules a compaction, which runs only once the compactor starts. */
    private void saveBeforeAndAfterAnErasure() throws Exception {
        initial = List.of(a);
        KVGrpc.KVBlockingStub kv =
                KVGrpc.newBlockingStub(a.launch("new").voter().channel());
        for (int i = 0; i < 20; i++) {
            var _ = kv.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("old"))
                    .setValue(ByteString.copyFrom(new byte[10_000]))
                    .build());
        }
        try (BoltFile file = BoltFile.open(saveSnapshot());
                MemoryEngine engine = new MemoryEngine()) {
            StateMachine.restore(engine, file, List.of(), 1, 1, 1, bytes -> {});
            try (StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
                unerased = save(state, "unerased.db");
                state.store().compactor().start();
                state.store()
                        .compactor()
                        .erased(state.store().currentRevision())
                        .get();
                erased = save(state, "erased.db");
            }
        }
        assertThat(Files.size(erased)).isLessThan(Files.size(unerased));
    }

    private Path save(StateMachine state, String name) throws IOException {
        try (SnapshotCopy copy = new SnapshotCopy(state)) {
            copy.write(Location.of(directory.resolve(name)), bytes -> {});
        }
        return directory.resolve(name);
    }
}
