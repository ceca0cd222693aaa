package io.metastore.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.internal.yaml.LimitedYamlParser;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import org.snakeyaml.engine.v2.schema.JsonSchema;

/**
 * Parses a file with the YAML 1.1 rules of etcd's parser (go.yaml.in/yaml/v2: resolve.go, decode.go). A value is null, a
 * string, a {@link Literal}, a list or a map.
 */
final class YamlFile {
    private static final int MAX_BYTES = 1 << 20;
    private static final Tag UNQUOTED = new Tag("!unquoted");
    private static final Set<Tag> RESOLVED = Set.of(UNQUOTED, Tag.NULL, Tag.BOOL, Tag.INT, Tag.FLOAT);
    private static final Set<String> NULLS = Set.of("", "~", "null", "Null", "NULL");
    private static final Set<String> TRUE = Set.of("true", "yes", "on", "y");
    private static final Set<String> FALSE = Set.of("false", "no", "off", "n");
    private static final Pattern DECIMAL = Pattern.compile("[-+]?(\\.\\d+|\\d+(\\.\\d*)?)([eE][-+]?\\d{1,3})?");
    private static final Pattern JSON = Pattern.compile("true|false|-?(0|[1-9]\\d*)(\\.\\d*)?([eE][-+]?\\d+)?");

    private final Consumer<Repetition> repetitions;

    private YamlFile(Consumer<Repetition> repetitions) {
        this.repetitions = repetitions;
    }

    /** An unquoted boolean or number, with its spelling. */
    record Literal(String text) {
        /** Whether YAML 1.2 may read it as a string, like {@code no} or {@code 007}. */
        boolean isAlsoString() {
            return !JSON.matcher(text).matches();
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /** A mapping with an anchor. An alias can use it, even if its own key is unknown. */
    static final class Anchored extends LinkedHashMap<Object, @Nullable Object> {
        private static final long serialVersionUID = 1;
    }

    /** A key that a mapping has twice, in any letter case. The line is that of the later one. */
    record Repetition(
            String key, int line, Object earlier, @Nullable Object later) {}

    /** Returns the documents of a UTF-8 or UTF-16 file, and reports its repeated keys. */
    static List<@Nullable Object> read(Path file, Consumer<Repetition> repetitions) throws ConfigException {
        byte[] text = {};
        try (InputStream in = Files.newInputStream(file)) {
            text = in.readNBytes(MAX_BYTES + 1);
            if (text.length > MAX_BYTES) {
                throw new ConfigException(file + ": configuration file exceeds " + MAX_BYTES + " bytes");
            }
            return new YamlFile(repetitions).parse(text, file.toString());
        } catch (LimitedYamlParser.LimitException excessive) {
            throw new ConfigException(file + ": " + excessive.getMessage());
        } catch (NoSuchFileException missing) {
            throw new ConfigException("open %s: no such file or directory".formatted(file));
        } catch (IOException unreadable) {
            throw new ConfigException("open %s: %s".formatted(file, unreadable));
        } catch (YamlEngineException | IllegalArgumentException invalid) {
            throw new ConfigException("%s is not valid YAML: %s%s".formatted(file, invalid.getMessage(), hint(text)));
        }
    }

    private List<@Nullable Object> parse(byte[] text, String label) {
        LoadSettings syntax = LoadSettings.builder()
                .setLabel(label)
                // Each refill copies the unfinished token, so a small buffer makes a long value quadratic.
                .setBufferSize(text.length + 1)
                .setSchema(new JsonSchema() {
                    @Override
                    public ScalarResolver getScalarResolver() {
                        return (scalar, unquoted) -> unquoted ? UNQUOTED : Tag.STR;
                    }
                })
                .build();
        StreamReader reader = new StreamReader(syntax, new YamlUnicodeReader(new ByteArrayInputStream(text)));
        List<@Nullable Object> documents = new ArrayList<>();
        new Composer(syntax, new LimitedYamlParser(syntax, reader))
                .forEachRemaining(document -> documents.add(convert(document, 0)));
        return documents;
    }

    /** Text copied from a web page often has this invisible character, and the parser then blames another line. */
    private static String hint(byte[] file) {
        String text = new String(file, UTF_8);
        long line = text.substring(0, text.indexOf('\u00a0') + 1).lines().count();
        return line == 0 ? "" : " (line " + line + " has a no-break space, U+00A0)";
    }

    /** Parses a YAML 1.1 boolean in any letter case. */
    static Optional<Boolean> asBoolean(String text) {
        String word = text.toLowerCase(Locale.ROOT);
        return TRUE.contains(word) || FALSE.contains(word) ? Optional.of(TRUE.contains(word)) : Optional.empty();
    }

    private @Nullable Object convert(Node node, int depth) {
        if (node instanceof ScalarNode scalar) {
            return scalar(scalar);
        }
        if (depth > LimitedYamlParser.MAX_DEPTH) {
            throw new YamlEngineException("a value contains itself or is nested too deeply");
        }
        return node instanceof SequenceNode list
                ? list.getValue().stream().map(item -> convert(item, depth + 1)).toList()
                : mapping((MappingNode) node, depth + 1);
    }

    /** The last occurrence of a key wins, whether it is written out or merged. */
    private Map<Object, @Nullable Object> mapping(MappingNode node, int depth) {
        Map<Object, @Nullable Object> entries = node.getAnchor().isPresent() ? new Anchored() : new LinkedHashMap<>();
        Map<String, @Nullable Object> written = new HashMap<>();
        for (NodeTuple entry : node.getValue()) {
            if (!(entry.getKeyNode() instanceof ScalarNode key)) {
                throw new YamlEngineException("a key is not a string"
                        + entry.getKeyNode().getStartMark().map(String::valueOf).orElse(""));
            }
            Object value = convert(entry.getValueNode(), depth);
            if (key.isPlain() && key.getValue().equals("<<")) {
                merge(value instanceof List<?> sources ? sources : Collections.singletonList(value), entries);
            } else {
                entries.put(key.getValue(), value);
                String name = key.getValue().toLowerCase(Locale.ROOT);
                Object earlier = written.put(name, value);
                if (earlier != null) {
                    int line =
                            key.getStartMark().map(mark -> mark.getLine() + 1).orElse(0);
                    repetitions.accept(new Repetition(name, line, earlier, value));
                }
            }
        }
        return entries;
    }

    /** Earlier sources take precedence. */
    private static void merge(List<?> sources, Map<Object, @Nullable Object> entries) {
        for (int i = sources.size() - 1; i >= 0; i--) {
            if (!(sources.get(i) instanceof Map<?, ?> source)) {
                throw new YamlEngineException("the merge key << needs a mapping or a list of mappings");
            }
            entries.putAll(source);
        }
    }

    private static @Nullable Object scalar(ScalarNode node) {
        String text = node.getValue();
        if (node.getTag().equals(Tag.BINARY)) {
            return new String(Base64.getMimeDecoder().decode(text), UTF_8);
        }
        if (!RESOLVED.contains(node.getTag())) {
            return text;
        }
        if (NULLS.contains(text)) {
            return null;
        }
        return asBoolean(text).isPresent() || asNumber(text).isPresent() ? new Literal(text) : text;
    }

    /** Parses a YAML 1.1 integer or float. */
    static Optional<BigDecimal> asNumber(String text) {
        if (text.length() > FlagKind.MAX_DIGITS) {
            return Optional.empty(); // converting digits takes quadratic time
        }
        String digits = text.startsWith("_") ? text : text.replace("_", "");
        return FlagKind.numberIn(digits)
                .map(BigDecimal::new)
                .or(() -> Optional.of(digits).filter(DECIMAL.asMatchPredicate()).map(BigDecimal::new));
    }
}
