package io.metastore.server.internal.process.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class OfflineCommandTest {
    @TempDir
    Path directory;

    @Test
    void memoryEngineMemberIsRefusedWithTheOnlineAlternative() throws Exception {
        EmbeddedMember.start(directory, StorageEngine.MEMORY).close();

        assertThat(errorOf("defrag", "--data-dir=" + directory)).contains("--storage-engine=memory", "etcdctl compact");
        for (Path path : List.of(directory, directory.resolve("member/snap/db"))) {
            assertThat(errorOf("hashkv", path.toString()))
                    .contains("--storage-engine=memory", "etcdctl endpoint hashkv");
        }
        assertThat(directory.resolve("member/state")).doesNotExist();
    }

    @Test
    void directoryWithoutAMemberIsRefusedAndLeftEmpty() {
        assertThat(errorOf("defrag", "--data-dir=" + directory)).contains("there is no member database in");
        assertThat(directory).isEmptyDirectory();
    }

    private static String errorOf(String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        assertThat(OfflineCommand.run(List.of(arguments), out, out)).isEqualTo(1);
        return output.toString(UTF_8);
    }
}
