package io.metastore.bench.cluster;

import java.nio.file.Path;
import java.util.Optional;

/** A server with a continuous backup. Reports interruptions, during which the backup costs nothing. */
record BackupServerSetup(String name, ServerProgram program) implements ServerSetup {
    static BackupServerSetup of(String name, ServerProgram program, Path directory) {
        return new BackupServerSetup(name, program.with("--backup-dir=" + directory));
    }

    @Override
    public Optional<String> remark(ServerProcess server) {
        long interruptions =
                AuditServerSetup.counter(AuditServerSetup.metrics(server), "metastore_backup_interruptions_total");
        return Optional.of(name + ": " + interruptions + " interruptions");
    }
}
