package io.metastore.server.internal.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.state.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands in the smallest memory budget on one revision that deletes {@code -Dbackup.keys} keys. */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class LargeRevisionBackupIT {
    private static final int KEYS = Integer.getInteger("backup.keys", 100_000);

    /** Long keys make a large revision in less time than many keys. */
    private static final int KEY_PADDING = Integer.getInteger("backup.keyPadding", 500);

    @TempDir
    Path scratch;

    @Test
    void commandsStayWithinTheBudgetAndSeeWholeRevisions() throws Exception {
        Path root = scratch.resolve("backup");
        long deletion = KEYS + 2L;
        try (BackedUpStore store =
                new BackedUpStore(root, scratch, RocksEngine.open(scratch.resolve("state"), EngineConfig.DEFAULT))) {
            for (int i = 0; i < KEYS; i += 1000) {
                store.apply(IntStream.range(i, i + 1000)
                        .mapToObj(n -> BackedUpStore.put("k".repeat(KEY_PADDING) + (10_000_000 + n), 0))
                        .toArray(Command[]::new));
            }
            store.startBackup();
            store.awaitBackup();
            store.apply(new Command.DeleteRange(Requests.delete("k", "l")), BackedUpStore.put("later", 0));
            store.awaitBackup();
        }

        assertThat(run("backup", "deletes", root.toString()))
                .containsPattern("\n" + deletion + " +\\S+ +" + KEYS + " ");
        // The replay applies the delete before it can know that the delete is past the target.
        Path file = scratch.resolve("before.db");
        run("backup", "export", root.toString(), "--to-revision=" + (deletion - 1), "--output=" + file);
        assertThat(run("snapshot", "status", file.toString())).contains(", " + (deletion - 1) + ", " + KEYS + ", ");
    }

    private String run(String... arguments) throws Exception {
        Path output = scratch.resolve("output");
        Program program = Binaries.metastore()
                .withEnvironment("ETCD_MEMORY_BUDGET", "268435456")
                .withFlags(arguments);
        ProcessBuilder builder =
                new ProcessBuilder(program.command()).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(program.environment());
        builder.environment().remove("METASTORE_HEAP");
        Process process = builder.start();
        try {
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }
}
