package io.metastore.server.backup;

import io.metastore.server.backup.store.BackupStorage;
import io.metastore.server.backup.store.Location;
import io.metastore.server.config.Flag;
import io.metastore.server.config.S3Config;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Opens the paths and {@code s3://} URLs of a command, with the same options and variables as a member. */
public final class StorageOptions implements AutoCloseable {
    private static final Duration RETRY_TIME = Duration.ofMinutes(5);
    private static final List<Flag> FLAGS =
            List.of(Flag.BACKUP_S3_ENDPOINT, Flag.BACKUP_S3_REGION, Flag.BACKUP_S3_ADDRESSING, Flag.BACKUP_S3_CA_FILE);

    private final ParseResult options;
    private final List<BackupStorage> opened = new ArrayList<>();

    public StorageOptions(ParseResult options) {
        this.options = options;
    }

    public static CommandSpec addTo(CommandSpec command) {
        FLAGS.forEach(flag -> command.addOption(
                SnapshotCommand.text("--" + flag.flagName(), null, flag.description(), flag.defaultValue())));
        return command;
    }

    public Location open(String argument) throws IOException {
        List<String> problems = new ArrayList<>();
        Optional<S3Config> s3 = S3Config.parse(argument, this::setting, problems);
        if (!problems.isEmpty()) {
            throw new CommandLine.ParameterException(options.commandSpec().commandLine(), String.join("; ", problems));
        }
        BackupStorage storage = s3.isPresent()
                ? BackupStorage.s3(s3.get(), RETRY_TIME)
                : BackupStorage.directory(Path.of(argument).toAbsolutePath().normalize());
        opened.add(storage);
        return storage.root();
    }

    private String setting(Flag flag) {
        String variable = System.getenv().getOrDefault(flag.environmentName(), "");
        return options.matchedOptionValue("--" + flag.flagName(), variable.isEmpty() ? flag.defaultValue() : variable);
    }

    @Override
    public void close() {
        opened.forEach(BackupStorage::close);
    }
}
