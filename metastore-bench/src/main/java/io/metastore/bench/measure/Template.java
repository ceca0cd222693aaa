package io.metastore.bench.measure;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Renders a text template line by line. A line with a missing value is omitted. Values are never expanded again.
 *
 * <ul>
 *   <li><code>{{name a "b c"}}</code> is a value with arguments, and <code>{{name a ? text}}</code> one with a default.
 *   <li>{@code @set name text} defines {@code $name}, and {@code @#} begins a comment.
 *   <li>{@code @if text}, {@code @else} and {@code @end} test that no value in the text is missing.
 *   <li>{@code @for name in text} and {@code @end} repeat lines for each word of the text.
 *   <li>{@code @define block parameters} and {@code @end} name lines, which {@code @use block arguments} renders.
 * </ul>
 */
public final class Template {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$(\\w+)|\\{\\{(.+?)(?: \\? (.+?))?}}");
    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|\\S+");
    private static final Pattern OPENING = Pattern.compile("@(if|for|define) .*");

    private record Block(List<String> parameters, List<String> lines) {}

    private final BiFunction<String, List<String>, @Nullable Object> values;
    private final Map<String, Block> blocks = new HashMap<>();
    private final StringBuilder out = new StringBuilder();
    private Map<String, String> variables = new HashMap<>();

    private Template(BiFunction<String, List<String>, @Nullable Object> values) {
        this.values = values;
    }

    /** Renders a resource of the class's package. The function returns a named value, or null if it is missing. */
    public static String render(
            Class<?> owner, String resource, BiFunction<String, List<String>, @Nullable Object> values) {
        try (InputStream text = owner.getResourceAsStream(resource)) {
            return render(new String(text.readAllBytes(), StandardCharsets.UTF_8), values);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String render(String text, BiFunction<String, List<String>, @Nullable Object> values) {
        Template template = new Template(values);
        template.render(text.lines().toList());
        return template.out.toString();
    }

    private void render(List<String> lines) {
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.startsWith("@")) {
                int end = OPENING.matcher(line).matches() ? find("@end", lines, i + 1) : i;
                if (end == lines.size()) {
                    throw new IllegalArgumentException("no @end for " + line);
                }
                execute(line.split(" ", 3), line, lines.subList(Math.min(i + 1, end), end));
                i = end;
            } else {
                String text = expand(line);
                out.append(text == null ? "" : text + "\n");
            }
        }
    }

    private void execute(String[] parts, String line, List<String> body) {
        String rest = parts.length > 2 ? parts[2] : "";
        switch (parts[0]) {
            case "@#" -> {}
            case "@set" -> variables.put(parts[1], require(expand(rest), line));
            case "@define" -> blocks.put(parts[1], new Block(words(rest), body));
            case "@use" -> use(require(blocks.get(parts[1]), line), words(rest));
            case "@if" -> {
                int split = find("@else", body, 0);
                render(
                        expand(line) == null
                                ? body.subList(Math.min(split + 1, body.size()), body.size())
                                : body.subList(0, split));
            }
            case "@for" -> {
                Block loop = new Block(List.of(parts[1]), body);
                words(require(expand(rest.substring("in ".length())), line)).forEach(item -> use(loop, List.of(item)));
            }
            default -> throw new IllegalArgumentException("unknown directive: " + line);
        }
    }

    private void use(Block block, List<String> arguments) {
        Map<String, String> outer = variables;
        variables = new HashMap<>(outer);
        for (int i = 0; i < block.parameters().size(); i++) {
            variables.put(block.parameters().get(i), arguments.get(i));
        }
        render(block.lines());
        variables = outer;
    }

    /** Returns the index of the directive, skipping nested blocks, or the number of lines if there is none. */
    private static int find(String directive, List<String> lines, int from) {
        int i = from;
        while (i < lines.size() && !lines.get(i).equals(directive)) {
            i = 1 + (OPENING.matcher(lines.get(i)).matches() ? find("@end", lines, i + 1) : i);
        }
        return Math.min(i, lines.size());
    }

    /** Returns null if a value is missing. */
    private @Nullable String expand(String text) {
        StringBuilder expanded = new StringBuilder();
        Matcher match = PLACEHOLDER.matcher(text);
        while (match.find()) {
            Object value = match.group(1) == null ? call(match) : require(variables.get(match.group(1)), text);
            if (value == null) {
                return null;
            }
            match.appendReplacement(expanded, Matcher.quoteReplacement(value.toString()));
        }
        return match.appendTail(expanded).toString();
    }

    private @Nullable Object call(Matcher match) {
        List<String> words = words(match.group(2));
        Object value = values.apply(words.get(0), words.subList(1, words.size()));
        return value == null && match.group(3) != null ? expand(match.group(3)) : value;
    }

    private List<String> words(String text) {
        return WORD.matcher(text)
                .results()
                .map(word -> require(expand(Objects.requireNonNullElse(word.group(1), word.group())), text))
                .toList();
    }

    private static <T> T require(@Nullable T value, String text) {
        if (value == null) {
            throw new IllegalArgumentException("undefined name or missing value in: " + text);
        }
        return value;
    }
}
