package io.metastore.server.config;

import io.metastore.server.config.value.CipherSuites;
import io.metastore.server.config.value.GoDuration;
import io.metastore.server.config.value.Sizes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The raw settings, from the command line and {@code ETCD_*} variables or from a configuration file.
 *
 * <p>As in etcd, a file overrides all other sources, setting both a flag and its variable is an error, and an unknown
 * {@code ETCD_*} variable only logs a warning (etcd: server/etcdmain/config.go, pkg/flags), apart from the
 * {@link DroppedSettings}.
 */
public final class Options {
    /** Set by etcd's tooling. Ignored without a warning. */
    private static final String UNSUPPORTED_ARCH = "ETCD_UNSUPPORTED_ARCH";
    /** These flags are actions rather than settings, so they have no environment variable. */
    private static final Set<String> NO_SETTINGS =
            Set.of(Flag.VERSION.environmentName(), Flag.PRINT_CONFIG.environmentName());

    private static final Pattern PATH_FLAG =
            Pattern.compile(".*-(dir|file)|audit-log|log-outputs|standby-(cacert|cert|key)");
    private static final String LINE_BREAK = " has a line break or a carriage return, as from a file with Windows line"
            + " ends or a folded YAML value. Remove it, and rename any directory that already has data under that name";

    private final Map<Flag, String> values;
    /** The flags that were set by environment variables. */
    private final Set<Flag> byVariable;

    private final List<String> warnings;
    private final Optional<Path> file;
    /** Whether a program set the values, and can therefore call the member in process. */
    private final boolean embedded;

    private Options(
            Map<Flag, String> values,
            Set<Flag> byVariable,
            List<String> warnings,
            Optional<Path> file,
            boolean embedded) {
        this.values = values;
        this.byVariable = byVariable;
        this.warnings = new ArrayList<>(warnings);
        this.file = file;
        this.embedded = embedded;
        warnAboutIgnoredOptions();
    }

    public static Options of(Map<Flag, String> values) {
        Map<Flag, String> copy = new EnumMap<>(Flag.class);
        values.forEach((flag, value) ->
                copy.put(flag, Sizes.isSize(flag.flagName()) ? Sizes.forFlag(flag.flagName(), value) : value));
        return new Options(copy, Set.of(), List.of(), Optional.empty(), true);
    }

    /**
     * Merges the command line with the environment, or reads the configuration file that either names.
     *
     * @throws ConfigException if a flag and its variable are both set, a variable has an invalid value, or the file
     *     cannot be read
     */
    public static Options of(Arguments arguments, Map<String, String> environment) throws ConfigException {
        Settings settings = arguments.settings();
        String file = settings.valueOf(Flag.CONFIG_FILE);
        if (file.isEmpty()) {
            file = environment.getOrDefault(Flag.CONFIG_FILE.environmentName(), "");
        }
        if (!file.isEmpty()) {
            if (hasLineBreak(file)) {
                throw new ConfigException("--config-file" + LINE_BREAK);
            }
            Path path = Path.of(file);
            Settings read = ConfigFile.read(path);
            reportOverridden(settings, environment, read, path);
            refuseMisspelled(environment, read);
            return new Options(read.values(), Set.of(), read.warnings(), Optional.of(path), false);
        }
        Set<Flag> byVariable = addEnvironment(settings, environment);
        refuseMisspelled(environment, settings);
        return new Options(settings.values(), byVariable, settings.warnings(), Optional.empty(), false);
    }

    /**
     * An operator who adds --force-new-cluster to a service's command line must learn that it has no effect.
     *
     * @throws ConfigException if etcd lacks the ignored flag, or it is a security setting that the file lacks
     */
    private static void reportOverridden(
            Settings commandLine, Map<String, String> environment, Settings read, Path file) throws ConfigException {
        List<String> problems = new ArrayList<>();
        for (Flag flag : Flag.values()) {
            boolean byFlag = commandLine.isSet(flag);
            String value = byFlag ? commandLine.valueOf(flag) : environment.getOrDefault(flag.environmentName(), "");
            if (flag != Flag.CONFIG_FILE
                    && !NO_SETTINGS.contains(flag.environmentName())
                    && !value.isEmpty()
                    && !meanTheSame(flag, value, read.valueOf(flag))) {
                // The value is not logged, because it can be a secret.
                String ignored = "%s is ignored because a configuration file is used: set it in %s"
                        .formatted(byFlag ? "--" + flag.flagName() : flag.environmentName(), file);
                boolean weakens = SecurityFlags.contains(flag)
                        && differsFromDefault(flag, value)
                        && !differsFromDefault(flag, read.valueOf(flag));
                if (weakens || flag.isOwn(value)) {
                    problems.add(ignored);
                } else {
                    read.warn(ignored);
                }
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
    }

    private static void refuseMisspelled(Map<String, String> environment, Settings settings) throws ConfigException {
        List<String> problems = new ArrayList<>();
        new TreeMap<>(environment)
                .forEach((name, value) ->
                        DroppedSettings.inVariable(name, value, settings).ifPresent(problems::add));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
    }

    /** Returns the flags that the environment set. */
    private static Set<Flag> addEnvironment(Settings settings, Map<String, String> environment) throws ConfigException {
        List<String> problems = new ArrayList<>();
        EnumMap<Flag, String> fromCommandLine = new EnumMap<>(settings.values());
        for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
            String name = variable.getKey();
            String value = variable.getValue();
            if (!name.startsWith("ETCD_") || name.equals(UNSUPPORTED_ARCH)) {
                continue;
            }
            if (NO_SETTINGS.contains(name)) {
                settings.warn("cannot set special environment variable " + name);
                continue;
            }
            Optional<Flag> flag = Flag.ofVariable(name);
            if (flag.isPresent() && fromCommandLine.containsKey(flag.get())) {
                problems.add("conflicting environment variable %s is shadowed by corresponding command-line flag --%s"
                                .formatted(name, flag.get().flagName())
                        + " (either unset environment variable or disable flag)");
                continue;
            }
            String flagName = flag.map(Flag::flagName)
                    .orElse(name.substring("ETCD_".length())
                            .toLowerCase(java.util.Locale.ROOT)
                            .replace('_', '-'));
            Optional<FlagKind> kind = Settings.kindOf(flagName);
            if (kind.isEmpty() || value.isEmpty()) {
                settings.warn((kind.isEmpty() ? "unrecognized" : "ignoring empty") + " environment variable " + name);
                continue;
            }
            Optional<String> problem = kind.get().problemWith(flagName, value);
            if (flag.isEmpty() && (problem.isPresent() || isSuperseded(flagName, settings))) {
                // etcd 3.7 does not read the variables of deprecated flags, so they must not prevent a start.
                settings.warn("ignoring deprecated environment variable %s: %s"
                        .formatted(name, problem.orElse("its replacement is set")));
            } else if (problem.isPresent()) {
                problems.add("invalid value \"%s\" for %s: %s".formatted(value, name, problem.get()));
            } else {
                settings.set(flagName, value);
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        Set<Flag> added = EnumSet.noneOf(Flag.class);
        added.addAll(settings.values().keySet());
        added.removeAll(fromCommandLine.keySet());
        return added;
    }

    private static boolean isSuperseded(String deprecatedName, Settings settings) {
        DeprecatedFlags.Meaning meaning = DeprecatedFlags.of(deprecatedName).orElse(null);
        if (meaning instanceof DeprecatedFlags.Meaning.Gated gated) {
            return settings.valueOf(Flag.FEATURE_GATES).contains(gated.gate().gateName() + "=");
        }
        return meaning instanceof DeprecatedFlags.Meaning.Renamed renamed && settings.isSet(renamed.flag());
    }

    private void warnAboutIgnoredOptions() {
        TlsOptions.list(this, Flag.CIPHER_SUITES).stream()
                .filter(CipherSuites::isUnsupported)
                .forEach(suite -> warnings.add("skipping unsupported TLS cipher suite " + suite));
        for (Map.Entry<Flag, String> option : values.entrySet()) {
            FlagEffect effect = option.getKey().effect();
            if (effect.kind() == FlagEffect.Kind.NONE && differsFromDefault(option.getKey())) {
                warnings.add("--%s has no effect: %s".formatted(option.getKey().flagName(), effect.why()));
            }
        }
        if (isSet(Flag.MAX_SNAPSHOTS)) {
            warnings.add("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
        }
        if (isSet(Flag.V2_DEPRECATION)) {
            warnings.add("--v2-deprecation is deprecated and scheduled for removal in v3.8."
                    + " The default value is enforced, ignoring user input.");
        }
        if (isSet(Flag.FEATURE_GATES)
                && FeatureGates.problemWith(get(Flag.FEATURE_GATES)).isEmpty()) {
            FeatureGates gates = FeatureGates.parse(get(Flag.FEATURE_GATES));
            for (FeatureGates.Gate gate : FeatureGates.Gate.values()) {
                if (gate.effect().kind() == FlagEffect.Kind.NONE && gates.isOn(gate) != gate.byDefault()) {
                    warnings.add("feature gate %s has no effect: %s"
                            .formatted(gate.gateName(), gate.effect().why()));
                }
            }
        }
    }

    /** Returns an error for each unsupported flag that is set and unsafe to ignore, and each path with a line break. */
    List<String> refusals() {
        List<String> refusals = new ArrayList<>();
        for (Flag flag : values.keySet()) {
            if (flag.effect().kind() == FlagEffect.Kind.REFUSED && differsFromDefault(flag)) {
                refusals.add("--%s cannot be set: %s"
                        .formatted(flag.flagName(), flag.effect().why()));
            }
            boolean isPath = PATH_FLAG.matcher(flag.flagName()).matches()
                    || (flag == Flag.NAME && get(Flag.DATA_DIR).isEmpty());
            if (isPath && hasLineBreak(get(flag))) {
                refusals.add("--" + flag.flagName() + LINE_BREAK);
            }
        }
        return refusals;
    }

    private static boolean hasLineBreak(String path) {
        return path.contains("\n") || path.contains("\r");
    }

    boolean differsFromDefault(Flag flag) {
        return differsFromDefault(flag, get(flag));
    }

    private static boolean differsFromDefault(Flag flag, String value) {
        return !meanTheSame(flag, value, flag.defaultValue());
    }

    private static boolean meanTheSame(Flag flag, String first, String second) {
        return switch (flag.kind()) {
            case BOOL -> FlagKind.asBool(first).equals(FlagKind.asBool(second));
            case DURATION -> GoDuration.parse(first).equals(GoDuration.parse(second));
            case INT, UINT -> flag.kind().plain(flag.flagName(), first).equals(second);
            default -> first.equals(second);
        };
    }

    public String get(Flag flag) {
        return values.getOrDefault(flag, flag.defaultValue());
    }

    /** Whether an embedded member has turned these listen URLs off. */
    boolean opensNoPort(Flag listenUrls) {
        return embedded && get(listenUrls).isEmpty();
    }

    public boolean isSet(Flag flag) {
        return values.containsKey(flag);
    }

    /** Returns the source of an explicitly set flag, for display. */
    String sourceOf(Flag flag) {
        if (file.isPresent()) {
            return "configuration file";
        }
        return byVariable.contains(flag) ? "environment" : "command line";
    }

    /** Returns the configuration file, if one was used. */
    public Optional<Path> file() {
        return file;
    }

    /** Returns the explicitly set values, without defaults. */
    public Map<Flag, String> values() {
        return Collections.unmodifiableMap(values);
    }

    /** Returns the explicitly set values in command-line syntax. */
    @Override
    public String toString() {
        return values.entrySet().stream()
                .map(option -> "--" + option.getKey().flagName() + "=" + option.getValue())
                .collect(Collectors.joining(" "));
    }

    /** Returns warnings about the settings. The caller logs them once. */
    public List<String> warnings() {
        return Collections.unmodifiableList(warnings);
    }
}
