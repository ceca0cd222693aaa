package io.metastore.server.docs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.server.config.Arguments;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.internal.features.diagnostics.stats.StatsCommand;
import io.metastore.server.internal.features.standby.command.StandbyCommand;
import io.metastore.server.internal.process.cli.OfflineCommand;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Validates documented commands without running them. Third-party programs, such as etcdctl, are not checked. */
final class CommandChecker {
    /** Options of etcdctl and the JVM that the prose mentions without their program. */
    private static final Set<String> EXTERNAL_FLAGS = Set.of("--learner", "--enable-native-access", "--add-reads");

    private static final Pattern EXTERNAL_PROPERTY = Pattern.compile(
            "maven\\.compiler\\.useIncrementalCompilation|skipTests|(surefire|failsafe|jazzer|com|sun)\\..*");

    private final String poms = Repository.read(Repository.poms())
            + Repository.read(Repository.ROOT.resolve("metastore-server/metastore-embedded/examples/pom.xml"));
    private final String code = Repository.read(Repository.sources("src", ".java"));
    private final String mainCode = Repository.read(Repository.sources("src/main", ".java"));
    private final String benchCode = Repository.read(Repository.files("metastore-bench/src/main", ".java").stream());

    /** Returns the invalid commands in a shell snippet. */
    Stream<String> invalidCommands(String snippet) {
        String script = withoutPlaceholders(snippet)
                .replace("\\\n", " ")
                .replaceAll("(?m)(^|\\s)#.*|[\"']", "")
                .replaceAll("\\$\\w+", "x");
        return Stream.of(script.split("[\n;&|]")).map(String::strip).filter(command -> !isValid(command));
    }

    static String withoutPlaceholders(String snippet) {
        return snippet.replace("<flags>", "").replaceAll("<[\\w ]+>", "x");
    }

    private boolean isValid(String command) {
        List<String> words = Stream.of(command.split("\\s+"))
                .dropWhile(word -> word.matches("\\w+=.*"))
                .toList();
        if (words.isEmpty()) {
            return true;
        }
        String program = words.get(0);
        List<String> arguments = words.subList(1, words.size());
        if (program.startsWith("--")) {
            return flags(words).allMatch(this::isKnownFlag);
        }
        if (program.matches("mvn|it|-[PD].+")) {
            return words.stream().allMatch(this::isValidMavenArgument);
        }
        if (!pathExists(program)) {
            return false;
        }
        if (arguments.isEmpty()) {
            return true;
        }
        if (program.matches("(.*/)?metastore|bin/etcdutl")) {
            return isValidServerCommand(arguments);
        }
        return !program.endsWith("metastore-bench")
                || Stream.concat(Stream.of(arguments.get(0)), flags(arguments))
                        .allMatch(word -> word.equals("--help") || benchCode.contains('"' + word + '"'));
    }

    private static boolean pathExists(String word) {
        String path = word.replaceFirst(
                "^(metastore-server/target/metastore/)?(bin|systemd(?=.*service))/",
                "metastore-server/src/main/dist/$2/");
        return !path.matches("(\\.ci|metastore-\\w+/(bin|src))/.*") || Files.exists(Repository.ROOT.resolve(path));
    }

    private static boolean isValidServerCommand(List<String> arguments) {
        String group = arguments.get(0);
        if (OfflineCommand.NAMES.contains(group)) {
            ByteArrayOutputStream help = new ByteArrayOutputStream();
            PrintStream out = new PrintStream(help, true, UTF_8);
            return OfflineCommand.run(List.of(group, "--help"), out, out) == 0
                    && flags(arguments).allMatch(flag -> help.toString(UTF_8).contains(flag + "="));
        }
        if (Set.of(SnapshotCommand.NAME, BackupCommand.NAME, StatsCommand.NAME, StandbyCommand.NAME)
                .contains(group)) {
            if (arguments.size() == 1) {
                return true;
            }
            String help = help(group, arguments.get(1));
            Set<String> options = Set.copyOf(List.of(help.split("[^\\w-]+")));
            return help.contains(group + " " + arguments.get(1) + " ")
                    && flags(arguments).allMatch(options::contains);
        }
        try {
            Arguments.parse(arguments);
            return true;
        } catch (Arguments.UsageException | ConfigException invalid) {
            return arguments.equals(List.of("train"));
        }
    }

    private static String help(String group, String subcommand) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, UTF_8);
        List<String> arguments = List.of(subcommand, "--help");
        int exitCode = switch (group) {
            case SnapshotCommand.NAME -> SnapshotCommand.run(arguments, out, out);
            case BackupCommand.NAME -> BackupCommand.run(arguments, out, out);
            case StandbyCommand.NAME -> StandbyCommand.run(arguments, out, out);
            default -> StatsCommand.run(arguments, out, out);
        };
        return exitCode == 0 ? text.toString(UTF_8) : "";
    }

    /** A flag without a program may belong to any of ours, so look for its definition. A star marks a prefix. */
    private boolean isKnownFlag(String flag) {
        String name = flag.endsWith("*") ? flag.substring(2, flag.length() - 1) : flag.substring(2) + '"';
        return Flag.named(flag.substring(2)).isPresent()
                || EXTERNAL_FLAGS.contains(flag)
                || mainCode.contains("\"--" + name)
                || mainCode.contains('"' + name);
    }

    private boolean isValidMavenArgument(String word) {
        if (word.startsWith("-P")) {
            return Stream.of(word.substring(2).split(",")).allMatch(this::profileExists);
        }
        if (!word.startsWith("-D")) {
            return !word.startsWith("metastore-") || Repository.MODULES.containsAll(List.of(word.split(",")));
        }
        String[] property = word.substring(2).split("=", 2);
        String name = property[0];
        if (name.matches("(it\\.)?test")) {
            return Stream.of(property[1].split(","))
                    .allMatch(test ->
                            test.matches("NONE|x") || code.contains("class " + test.replaceAll("#.*", "") + " "));
        }
        return EXTERNAL_PROPERTY.matcher(name).matches()
                || poms.contains("<" + name + ">")
                || poms.contains("${" + name + "}")
                || poms.contains("<name>" + name + "</name>")
                || code.contains('"' + name + '"');
    }

    private boolean profileExists(String id) {
        return Pattern.compile("<profile>\\s*<id>" + Pattern.quote(id) + "</id>")
                .matcher(poms.replaceAll("(?s)<!--.*?-->", ""))
                .find();
    }

    private static Stream<String> flags(List<String> words) {
        return words.stream().filter(word -> word.startsWith("--")).map(word -> word.replaceAll("=.*", ""));
    }
}
