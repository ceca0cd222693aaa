package io.metastore.bench.workload;

import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Progress;
import io.metastore.bench.measure.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code workload W1} to {@code W6}: fails on too many errors, on lost events and on a timeout. */
@Command(
        name = "workload",
        description = "Runs a workload against an etcd v3 endpoint and prints the figures that axfor/MetaStore"
                + " published for it.",
        mixinStandardHelpOptions = true)
public final class WorkloadCommand {
    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    private @Nullable WorkloadResult lastResult;

    @Nullable
    WorkloadResult lastResult() {
        return lastResult;
    }

    @Command(name = "W1", description = "large scale: 50 workers each put and get 1000 keys")
    int largeScale(@Mixin WorkloadOptions options) {
        return run(options, session -> NewKeys.largeScale(session, options.counted(50, 1_000)));
    }

    @Command(name = "W2", description = "sustained: 20 workers put new keys for 30 s")
    int sustained(@Mixin WorkloadOptions options) {
        return run(options, session -> NewKeys.sustained(session, options.timed(20, 30)));
    }

    @Command(name = "W3", description = "mixed: 12 workers put, 12 get, 3 range and 3 delete, for 20 s")
    int mixed(
            @Mixin WorkloadOptions options,
            @Option(
                            names = "--mode",
                            defaultValue = "CAPPED",
                            description =
                                    "${COMPLETION-CANDIDATES} (${DEFAULT-VALUE}). Exact: ranges read every key ever put."
                                            + " Capped: keys are reused and a range reads 1000. Ratio: each worker picks at random,"
                                            + " 40/40/10/10.")
                    Mixed.Mode mode) {
        return run(options, session -> Mixed.run(session, options.timed(30, 20), mode));
    }

    @Command(name = "W4", description = "watch scalability: 100 watchers, 1000 puts one after another")
    int watchScale(
            @Mixin WorkloadOptions options,
            @Option(names = "--watchers", defaultValue = "100", description = "number of watchers (${DEFAULT-VALUE})")
                    int watchers,
            @Option(
                            names = "--streams",
                            defaultValue = "1",
                            description = "watch streams (${DEFAULT-VALUE}); jetcd opens one per watcher")
                    int streams,
            @Option(names = "--shared-prefix", description = "all watch one prefix, instead of a key each")
                    boolean sharedPrefix) {
        // With one key per watcher, there must be enough puts to reach every watcher.
        long defaultPuts = sharedPrefix ? 1_000 : Math.max(1_000, watchers);
        return run(options, session -> {
            Plan plan = options.counted(1, defaultPuts);
            int streamCount = options.client == ClientKind.JETCD ? watchers : streams;
            return new WatchScale(session, plan, new WatchScale.Layout(watchers, streamCount, sharedPrefix)).run();
        });
    }

    @Command(name = "W5", description = "transactions: 10 workers each create 1000 keys if absent")
    int transactions(@Mixin WorkloadOptions options) {
        return run(options, session -> NewKeys.transactions(session, options.counted(10, 1_000)));
    }

    @Command(name = "W6", description = "compaction: 2000 puts, 2000 overwrites, compact, 500 gets, by one worker")
    int compaction(
            @Mixin WorkloadOptions options,
            @Option(names = "--physical", description = "wait until the old revisions are erased") boolean physical) {
        return run(options, session -> {
            if (options.rate != 0 || options.workers > 1 || options.connections != 1) {
                throw new IllegalArgumentException("W6 supports only one worker in a closed loop");
            }
            Plan plan = options.counted(1, 2_000);
            if (plan.endsByTime() || plan.operations() > 10_000_000) {
                throw new IllegalArgumentException("W6 needs a fixed number of keys, at most 10000000: use --ops");
            }
            return new Compaction(session, (int) plan.operations(), plan.time()).run(physical);
        });
    }

    @Command(name = "single", description = "repeats one kind of operation: 1 worker, for 5 s")
    int single(
            @Mixin WorkloadOptions options,
            @Option(names = "--operation", required = true, description = "${COMPLETION-CANDIDATES}")
                    SingleOperation.Operation operation,
            @Option(names = "--value-bytes", defaultValue = "15", description = "value size (${DEFAULT-VALUE})")
                    int valueBytes,
            @Option(
                            names = "--keys",
                            defaultValue = "0",
                            description = "number of keys to reuse; 0 writes new keys and reads 1000")
                    int keys,
            @Option(names = "--shared-keys", description = "all workers put the same keys, instead of their own")
                    boolean sharedKeys) {
        return run(options, session -> {
            if (operation == SingleOperation.Operation.LEASE && options.client == ClientKind.JETCD) {
                throw new IllegalArgumentException("jetcd does not let its caller choose a lease's id");
            }
            Plan plan = options.timed(1, 5);
            return new SingleOperation(session, operation, new SingleOperation.Keys(keys, sharedKeys, valueBytes))
                    .run(plan);
        });
    }

    private int run(WorkloadOptions options, Function<Session, WorkloadResult> workload) {
        PrintWriter out = spec.commandLine().getOut();
        PrintWriter err = spec.commandLine().getErr();
        try (LoadTarget target = options.target()) {
            Progress progress = new Progress(err, Progress.onTerminal(), System::nanoTime);
            Session session = new Session(target, options.client, options.keyPrefix, progress, options.strict);
            WarmUp.once(session, options.warmUp());
            Disk disk = options.disk == null ? null : Disk.before(options.disk, options.diskFlushes);
            WorkloadResult result = workload.apply(session).with(disk == null ? Map.of() : disk.after());
            out.print(result.toText());
            out.flush();
            lastResult = result;
            if (options.json != null) {
                Files.writeString(options.json, Json.write(result.toMap()));
            }
            return result.failureReasons().isEmpty() ? 0 : 1;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        } catch (IllegalStateException | IOException e) {
            err.println(e.getMessage());
            err.flush();
            return 1;
        }
    }
}
