package io.metastore.internal.json;

import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Writes compact JSON. Output that must equal Go's byte for byte, such as the gateway's, does not use it. */
public final class JsonText {
    private JsonText() {}

    /** Returns the text as a JSON string literal, with its quotes. */
    public static String quote(String text) {
        // JsonPrimitive.toString() would load all of Gson's type adapters for the first log line.
        StringWriter literal = new StringWriter(text.length() + 2);
        try (JsonWriter json = new JsonWriter(literal)) {
            json.value(text);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return literal.toString();
    }

    /** Returns a map as an object, a list as an array and a string quoted. Any other value must print as JSON. */
    public static String of(Object value) {
        if (value instanceof Map<?, ?> fields) {
            return fields.entrySet().stream()
                    .map(field -> of(field.getKey()) + ":" + of(field.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        if (value instanceof List<?> items) {
            return items.stream().map(JsonText::of).collect(Collectors.joining(",", "[", "]"));
        }
        return value instanceof String text ? quote(text) : value.toString();
    }
}
