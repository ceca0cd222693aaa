package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real etcd is started on a MetaStore data directory by mistake. */
@Timeout(180)
class EtcdOnDataDirectoryIT {
    @Test
    void etcdFailsAndTheDataSurvives(@TempDir Path directory) throws Exception {
        Program etcd = Binaries.etcd();
        Program ours = Binaries.metastore();
        try (ProcessMember member = new ProcessMember(ours, directory.resolve("data")).start()) {
            assertThat(TestClient.of(member).put("k")).isEqualTo(2);
            member.kill();
            assertThat(member.runBy(etcd).startRefused()).contains("member/snap");

            // Earlier versions wrote no guard file, so etcd starts on their directories.
            for (String guard : List.of("snap", "wal/placeholder.wal", "wal-marked")) {
                Files.delete(member.dataDir().resolve("member").resolve(guard));
            }
            member.start().kill();
            assertThat(TestClient.of(member.runBy(ours).start()).put("k")).isEqualTo(3);
            member.kill();

            Program withOwnWal = etcd.withFlags("--wal-dir=" + directory.resolve("wal"));
            assertThat(member.runBy(withOwnWal).startRefused()).contains("member/snap");
        }
    }
}
