package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.testing.Ports;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

abstract class AdminContract {
    private final Backend backend;
    private final MetaStoreClient client;
    private final Admin admin;

    AdminContract(Backend backend) {
        this.backend = backend;
        this.client = backend.client();
        this.admin = client.admin();
    }

    @Test
    void reportsStatusAndChangesMembers() {
        long revision = client.put("k", "v");
        assertThat(admin.members()).hasSize(1);
        Admin direct = backend.direct().admin(); // etcd's gRPC proxy lists only itself
        ClusterMember self = direct.members().get(0);
        assertThat(self.clientUrls()).containsExactly(backend.endpoint());
        assertThat(admin.status())
                .extracting(
                        MemberStatus::memberId,
                        MemberStatus::leaderId,
                        MemberStatus::revision,
                        MemberStatus::quotaBytes)
                .containsExactly(
                        self.id(),
                        self.id(),
                        revision,
                        admin.status().version().startsWith("3.5.") ? 0L : Backend.QUOTA);

        URI peerUrl = Ports.freeUrl();
        ClusterMember learner = admin.addLearner(peerUrl);

        assertThat(direct.members()).contains(new ClusterMember(learner.id(), "", List.of(peerUrl), List.of(), true));
        assertRejected(Reason.INVALID_REQUEST, () -> admin.promote(self.id()));
        admin.remove(learner.id());
        assertThat(direct.members()).containsExactly(self);
        assertRejected(Reason.INVALID_REQUEST, () -> admin.remove(self.id()));
        assertRejected(Reason.INVALID_REQUEST, () -> admin.addLearner(URI.create("no-url")));
    }

    @Test
    void reclaimsAFullStore() throws Exception {
        byte[] value = new byte[1_000_000];
        assertThatThrownBy(() ->
                        IntStream.range(0, 200).forEach(i -> backend.direct().put("k", value)))
                .hasFieldOrPropertyWithValue("reason", Reason.NO_SPACE);
        await(() -> admin.alarms().contains(new Alarm(admin.status().memberId(), Alarm.Kind.NO_SPACE)));

        admin.reclaimSpace();

        assertThat(admin.alarms()).isEmpty();
        assertThat(admin.status().sizeBytes()).isLessThan(Backend.QUOTA / 4);
        assertThat(client.putIfAbsent("other", value)).isTrue();
    }

    @Test
    void savesASnapshotAndReadsLargeResponses(@TempDir Path directory) throws Exception {
        IntStream.range(0, 5).forEach(i -> backend.direct().put("saved-" + i, new byte[1_000_000]));
        Path file = Files.writeString(directory.resolve("backup.db"), "older");

        admin.snapshot(file);

        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1).contains("saved-4"))
                .isTrue();
        assertThat(directory.toFile().list()).containsExactly("backup.db");
        assertThatThrownBy(() -> admin.snapshot(directory)).hasMessageContaining("is a directory");
        assertThat(client.scan("saved-")).hasSize(5);
    }
}
