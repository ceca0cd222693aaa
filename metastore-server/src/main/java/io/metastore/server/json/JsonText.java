package io.metastore.server.json;

import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

/** Escapes strings for JSON. Output that must equal Go's byte for byte, such as the gateway's, does not use it. */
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
}
