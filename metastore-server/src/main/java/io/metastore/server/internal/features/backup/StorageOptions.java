package io.metastore.server.internal.features.backup;

import io.metastore.server.config.Flag;
import io.metastore.server.config.S3Config;
import io.metastore.server.config.Subcommands;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
        FLAGS.forEach(flag ->
                command.addOption(Subcommands.text("--" + flag.flagName(), flag.description(), flag.defaultValue())));
        return command;
    }

    /** Opens a file, preferring the object whose key is spelled exactly as in the URL. */
    public Location open(String argument) throws IOException {
        return openAll(argument).getFirst();
    }

    /** Opens a directory. A prefix such as {@code a//b} gives two, if an earlier release wrote under that exact name. */
    public List<Location> openAll(String argument) throws IOException {
        List<String> problems = new ArrayList<>();
        Optional<S3Config> s3 = S3Config.parse(argument, this::setting, problems);
        if (!problems.isEmpty()) {
            throw Subcommands.badArguments(options, String.join("; ", problems));
        }
        if (s3.isEmpty()) {
            return List.of(Location.of(Path.of(argument).toAbsolutePath().normalize()));
        }
        Location normalized = root(s3.get());
        Location exact = root(s3.get().withKeyOf(argument));
        return !exact.equals(normalized) && hasObjects(exact) ? List.of(exact, normalized) : List.of(normalized);
    }

    private static boolean hasObjects(Location location) throws IOException {
        try {
            Location.Listing listing = location.list();
            return !listing.files().isEmpty() || !listing.directories().isEmpty() || location.exists();
        } catch (StoreUnavailableException failure) {
            if (StoreUnavailableException.isRefusal(failure)) {
                return false; // the store does not allow such a key
            }
            throw failure;
        }
    }

    private Location root(S3Config config) throws IOException {
        BackupStorage storage = BackupStorage.s3(config, RETRY_TIME);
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
