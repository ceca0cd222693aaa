package io.metastore.server.compat.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** MetaStore's responses match the access table. {@link AuthIT} checks the same for etcd. */
@Timeout(120)
@Tag("long")
class AccessTableTest {
    @Test
    void responsesMatchAccessTableForEveryCaller(@TempDir Path directory) throws Exception {
        AccessTable table = new AccessTable(directory);
        try (MetaStoreServer server = MetaStoreServer.builder()
                .dataDir(directory.resolve("data"))
                .engine(StorageEngine.MEMORY)
                .option(Flag.AUTH_TOKEN, table.tokenOptions())
                .option(Flag.BCRYPT_COST, "4")
                .build()
                .start()) {
            assertThat(table.of(server.channel())).isEqualTo(AccessTable.expected());
        }
    }

    @Test
    void accessTableCoversEveryMethod() throws Exception {
        assertThat(AccessTable.expected())
                .contains(EveryMethod.served().stream()
                        .map(MethodDescriptor::getBareMethodName)
                        .map(name -> " " + name + " {")
                        .toList());
    }
}
