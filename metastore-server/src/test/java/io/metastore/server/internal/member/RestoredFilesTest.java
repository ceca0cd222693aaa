package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("long")
@Timeout(120)
class RestoredFilesTest extends VolumeScenario {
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

        restore(first, c.wipe());
        assertThat(c.launch("new").has("old")).isTrue();
    }
}
