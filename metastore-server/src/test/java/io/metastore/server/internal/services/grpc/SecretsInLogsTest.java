package io.metastore.server.internal.services.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.LogConfig;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.process.logging.LogSetup;
import io.metastore.server.internal.process.logging.TestLogging;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.process.Requests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Read access to the log must not allow impersonating a user. */
@Timeout(60)
class SecretsInLogsTest {
    @TempDir
    Path directory;

    @AfterEach
    void logAsTestsDo() throws Exception {
        TestLogging.restore();
    }

    @Test
    void noPasswordTokenOrHashIsLoggedAtAnyLevel() throws Exception {
        Path log = directory.resolve("log");
        LogSetup.apply(new LogConfig("debug", LogConfig.Format.JSON, List.of(log.toString()), Optional.empty()));
        String token;
        try (MetaStoreServer server = MetaStoreServer.builder()
                .dataDir(directory.resolve("data"))
                .engine(StorageEngine.ROCKSDB)
                .option(Flag.WARNING_APPLY_DURATION, "0") // logs every request as slow
                .option(Flag.WARNING_UNARY_REQUEST_DURATION, "1ns")
                .build()
                .start()) {
            Channel channel = server.channel();
            AuthFixture users = new AuthFixture(channel).setUp().enable();
            token = users.token("alice", AuthFixture.ALICE_PASSWORD);
            AuthFixture.put(users.as(token), "a");
            // Failures are more likely to be logged than successes.
            assertThat(AuthFixture.failure(() -> users.token("alice", "wrong-secret")))
                    .isNotEqualTo("OK");
            assertThat(AuthFixture.failure(() -> AuthFixture.put(users.as(token + "-forged"), "a")))
                    .isNotEqualTo("OK");
            assertThat(AuthFixture.failure(() -> AuthFixture.put(users.as(token), "z")))
                    .isNotEqualTo("OK");
            assertThat(AuthFixture.failure(() -> users.token("n".repeat(100_000), "wrong-secret")))
                    .isNotEqualTo("OK");
            var changed = users.auth().userChangePassword(Requests.changePassword("alice", "changed-secret"));
            assertThat(changed.hasHeader()).isTrue();
        }

        String logged = Files.readString(log);
        assertThat(logged)
                .contains(
                        "published local member to cluster through raft",
                        "apply request took too long",
                        "request stats");
        assertThat(logged)
                .doesNotContain(
                        AuthFixture.ROOT_PASSWORD,
                        AuthFixture.ALICE_PASSWORD,
                        "wrong-secret",
                        "changed-secret",
                        token,
                        "$2a$",
                        "$2b$");
        assertThat(logged.contains("n".repeat(2_000)))
                .as("a long name is logged in full")
                .isFalse();
    }
}
