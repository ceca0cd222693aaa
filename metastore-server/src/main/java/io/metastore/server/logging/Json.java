package io.metastore.server.logging;

import io.metastore.server.json.JsonText;
import org.jspecify.annotations.Nullable;

/** Writes JSON values into a line. */
final class Json {
    private Json() {}

    static void field(StringBuilder line, String name, @Nullable Object value) {
        line.append(JsonText.quote(name));
        line.append(':');
        if (value instanceof Integer || value instanceof Long || value instanceof Boolean) {
            line.append(value);
        } else {
            line.append(JsonText.quote(String.valueOf(value)));
        }
    }
}
