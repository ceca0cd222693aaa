package io.metastore.server.internal.features.console;

import com.google.common.base.Splitter;
import com.google.gson.stream.JsonReader;
import io.grpc.Status;
import io.metastore.storage.mvcc.Key;
import java.io.IOException;
import java.io.StringReader;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The JSON body of a query. As in the gateway, bytes are base64 and 64-bit integers are decimal strings. */
final class QueryArguments {
    /** A query has a few arguments. Each would take far more memory than its JSON. */
    private static final int MAX_FIELDS = 32;

    private static final int MAX_KEYS = 100;

    /** The value is null if it is not a string, number or boolean. */
    private final Map<String, @Nullable String> fields = new HashMap<>();

    QueryArguments(String body) {
        try (JsonReader json = new JsonReader(new StringReader(body))) {
            json.beginObject();
            while (json.hasNext()) {
                fields.put(json.nextName(), primitive(json));
                if (fields.size() > MAX_FIELDS) {
                    throw invalid("the body has more than " + MAX_FIELDS + " fields");
                }
            }
            json.endObject();
            var _ = json.peek(); // fails unless the body ends here
        } catch (IOException | IllegalStateException malformed) {
            throw invalid("the body must be a JSON object, nested at most 255 deep");
        }
    }

    private static @Nullable String primitive(JsonReader json) throws IOException {
        return switch (json.peek()) {
            case STRING, NUMBER -> json.nextString();
            case BOOLEAN -> Boolean.toString(json.nextBoolean());
            default -> {
                json.skipValue();
                yield null;
            }
        };
    }

    /** Empty if the field is absent. */
    Key key(String name) {
        return decode(name, text(name, ""));
    }

    /** The keys in a field that separates them with commas. */
    List<Key> keys(String name) {
        List<String> encoded = Splitter.on(',').limit(MAX_KEYS + 1).splitToList(text(name, ""));
        if (encoded.size() > MAX_KEYS) {
            throw invalid(name + " has more than " + MAX_KEYS + " keys");
        }
        return encoded.stream().map(key -> decode(name, key)).toList();
    }

    private static Key decode(String name, String base64) {
        try {
            return Key.of(Base64.getDecoder().decode(base64));
        } catch (IllegalArgumentException malformed) {
            throw invalid(name + " must be base64");
        }
    }

    /** Zero if the field is absent. */
    long int64(String name) {
        try {
            return Long.parseLong(text(name, "0"));
        } catch (NumberFormatException malformed) {
            throw invalid(name + " must be a 64-bit integer");
        }
    }

    private String text(String name, String otherwise) {
        String value = fields.getOrDefault(name, otherwise);
        if (value == null) {
            throw invalid(name + " must be a string");
        }
        return value;
    }

    private static RuntimeException invalid(String message) {
        return Status.INVALID_ARGUMENT.withDescription(message).asRuntimeException();
    }
}
