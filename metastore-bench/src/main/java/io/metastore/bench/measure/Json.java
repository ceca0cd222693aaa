package io.metastore.bench.measure;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonParseException;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import com.google.gson.ToNumberPolicy;
import com.google.gson.reflect.TypeToken;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads and writes results as JSON. */
public final class Json {
    private static final Gson GSON = new GsonBuilder()
            .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
            .registerTypeAdapter(Double.class, (JsonSerializer<Double>) (value, type, context) -> rounded(value))
            .serializeNulls()
            .disableHtmlEscaping()
            .setPrettyPrinting()
            .create();
    private static final TypeToken<Map<String, Object>> OBJECT = new TypeToken<>() {};

    private Json() {}

    /**
     * Parses an object. Integers become {@code Long} and other numbers {@code Double}.
     *
     * @throws IllegalArgumentException if the text is not one JSON object
     */
    public static Map<String, Object> readObject(String json) {
        try {
            Map<String, Object> read = GSON.fromJson(json, OBJECT);
            if (read == null) {
                throw new IllegalArgumentException("no JSON object");
            }
            return read;
        } catch (JsonParseException e) {
            throw new IllegalArgumentException("not a JSON object: " + e.getMessage(), e);
        }
    }

    /** Doubles get four decimals; NaN and infinities become null. */
    public static String write(@Nullable Object value) {
        return GSON.toJson(value) + "\n";
    }

    /** Returns the value if it is a JSON object, and an empty one otherwise. */
    @SuppressWarnings("unchecked") // keys of JSON objects are strings
    public static Map<String, Object> asMap(@Nullable Object value) {
        return value instanceof Map<?, ?> ? (Map<String, Object>) value : new LinkedHashMap<>();
    }

    /** Returns the objects of a JSON array, and none for any other value. */
    public static Stream<Map<String, Object>> asMaps(@Nullable Object value) {
        return value instanceof List<?> list ? list.stream().map(Json::asMap) : Stream.empty();
    }

    /** Returns NaN if the object has no such number. */
    public static double number(Map<String, Object> object, String name) {
        return object.get(name) instanceof Number number ? number.doubleValue() : Double.NaN;
    }

    private static JsonElement rounded(double value) {
        return Double.isFinite(value)
                ? new JsonPrimitive(BigDecimal.valueOf(value).setScale(4, RoundingMode.HALF_UP))
                : JsonNull.INSTANCE;
    }
}
