package io.metastore.server.config;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the settings that must not be dropped in the parts of a configuration file that etcd skips: unknown keys, repeated
 * keys and later documents, and in unknown variables. Those are MetaStore's own settings, and the security settings that are on.
 */
final class DroppedSettings {
    private static final Map<String, Flag> FLAGS = flagsByLetters();
    private static final List<String> SECURITY_BLOCKS = List.of("client-transport-security", "peer-transport-security");

    private DroppedSettings() {}

    /** Returns an error for each such setting in an entry that is not read, at any depth. */
    static List<String> inIgnored(String key, @Nullable Object value) {
        Optional<String> setting = settingFor(key, value);
        if (setting.isPresent()) {
            return List.of(
                    setting.get().equals(key)
                            ? key + " is not read here: move it to its place in the first YAML document"
                            : "%s: unknown key; write it as %s".formatted(key, setting.get()));
        }
        if (value instanceof YamlFile.Anchored) {
            return List.of();
        }
        // Another tool's section of the file may have keys such as cert-file.
        return entriesOf(value).entrySet().stream()
                .filter(entry -> entry.getValue() instanceof Map || isOwn(String.valueOf(entry.getKey())))
                .flatMap(entry -> inIgnored(String.valueOf(entry.getKey()), entry.getValue()).stream())
                .toList();
    }

    /** Returns an error if the later value drops such a setting. As in etcd, it may change a single key of etcd's. */
    static Optional<String> inRepeated(YamlFile.Repetition repeated) {
        boolean drops;
        if (repeated.earlier() instanceof Map<?, ?> block) {
            Map<?, ?> later = entriesOf(repeated.later());
            drops = block.entrySet().stream()
                    .anyMatch(entry -> !ConfigFile.isOff(entry.getValue())
                            && !Objects.equals(entry.getValue(), later.get(entry.getKey())));
        } else {
            drops = isOwn(repeated.key())
                    ? !repeated.earlier().equals(repeated.later())
                    : ConfigFile.isOff(repeated.later());
        }
        return settingFor(repeated.key(), repeated.earlier())
                .filter(name -> drops)
                .map(name -> "line %s repeats %s, which would drop its earlier setting: write the key once"
                        .formatted(repeated.line(), repeated.key()));
    }

    /**
     * Returns an error if an unknown variable is another spelling of such a setting, and no other source has it. Other tools
     * have such variables too, such as {@code ETCD_CERTFILE}.
     */
    static Optional<String> inVariable(String name, String value, Settings settings) {
        boolean isOfStarter = name.matches("METASTORE_PEER_?SECRET(_FILE)?");
        if (!isOfStarter && (!name.startsWith("ETCD_") || Flag.ofVariable(name).isPresent())) {
            return Optional.empty();
        }
        return settingFor(isOfStarter ? Flag.PEER_SECRET_FILE.flagName() : name, value)
                .flatMap(Flag::named)
                .filter(flag -> !settings.isSet(flag) || settings.valueOf(flag).isEmpty())
                .filter(flag -> flag != Flag.PEER_SECRET_FILE
                        || settings.valueOf(Flag.PEER_CERT_FILE).isEmpty())
                .map(flag -> "%s: unknown variable; unset it, or set %s (%s in a configuration file)"
                        .formatted(name, flag.environmentName(), flag.flagName()));
    }

    private static boolean isOwn(String key) {
        Flag flag = FLAGS.get(lettersOf(key));
        return flag != null && flag.isOwn();
    }

    /** Returns the key of the setting that this entry is meant for, if it must not be dropped. */
    private static Optional<String> settingFor(String key, @Nullable Object value) {
        if (value == null || value.equals("")) {
            return Optional.empty();
        }
        boolean on = value instanceof Map<?, ?> block
                ? !block.values().stream().allMatch(ConfigFile::isOff)
                : !ConfigFile.isOff(value);
        String letters = lettersOf(key);
        Flag flag = FLAGS.get(letters);
        if (flag == null) {
            return SECURITY_BLOCKS.stream()
                    .filter(block -> on && letters.equals(block.replace("-", "")))
                    .findFirst();
        }
        boolean own = flag.isOwn(value instanceof String text ? text : "");
        return own || (on && SecurityFlags.contains(flag)) ? Optional.of(flag.flagName()) : Optional.empty();
    }

    private static Map<String, Flag> flagsByLetters() {
        Map<String, Flag> flags = new HashMap<>();
        for (Flag flag : Flag.values()) {
            flags.put(lettersOf(flag.flagName()), flag);
            if (flag.isOwn()) { // such as peer-secret for peer-secret-file
                flags.putIfAbsent(lettersOf(flag.flagName().replaceFirst("-(file|dir)$", "")), flag);
            }
        }
        return flags;
    }

    /** The same for {@code backup_dir}, {@code backupDir}, {@code --backup-dir} and {@code ETCD_BACKUP_DIR}. */
    private static String lettersOf(String key) {
        return key.toLowerCase(Locale.ROOT).replaceAll("^etcd_|[^a-z0-9]", "");
    }

    private static Map<?, ?> entriesOf(@Nullable Object value) {
        return value instanceof Map<?, ?> entries ? entries : Map.of();
    }
}
