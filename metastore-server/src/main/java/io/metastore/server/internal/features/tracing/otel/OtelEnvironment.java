package io.metastore.server.internal.features.tracing.otel;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.primitives.Ints;
import io.metastore.internal.remote.Endpoint;
import java.net.URLDecoder;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads {@code OTEL_} variables as OpenTelemetry's Go SDK does for etcd: a blank variable is unset, and an invalid one is
 * logged and ignored. Values are never logged, because headers carry credentials. Not thread-safe.
 */
final class OtelEnvironment {
    private static final Logger LOG = LoggerFactory.getLogger(OtelEnvironment.class);

    private final Map<String, String> variables;
    private final Set<String> read = new HashSet<>();

    OtelEnvironment(Map<String, String> variables) {
        this.variables = variables;
    }

    boolean isSet(String name) {
        return !variables.getOrDefault(name, "").isBlank();
    }

    /** Does not count as reading the variable, because the rest of the URL is ignored. */
    boolean isHttpsUrl(String name) {
        return Endpoint.isHttps(variables.getOrDefault(name, ""));
    }

    /** Returns the first variable if it is set, and otherwise the second. */
    String either(String specific, String general) {
        return isSet(specific) ? specific : general;
    }

    /** Returns the variable of an exporter setting such as {@code TIMEOUT}. The one for traces takes precedence. */
    String exporter(String setting) {
        return either("OTEL_EXPORTER_OTLP_TRACES_" + setting, "OTEL_EXPORTER_OTLP_" + setting);
    }

    Optional<String> text(String name) {
        read.add(name);
        return Optional.ofNullable(variables.get(name)).map(String::strip).filter(value -> !value.isEmpty());
    }

    int number(String name, int min, int fallback) {
        Integer number = text(name).map(Ints::tryParse).orElse(null);
        if (number != null && number >= min) {
            return number;
        }
        if (isSet(name)) {
            warnInvalid(name, "an integer of at least " + min);
        }
        return fallback;
    }

    /** Reads {@code key=value,key=value}, with percent-encoded values. The action may reject a pair as an illegal argument. */
    void forEachPair(String name, BiConsumer<String, String> action) {
        for (String pair : Splitter.on(',').omitEmptyStrings().split(text(name).orElse(""))) {
            List<String> parts = Splitter.on('=').limit(2).trimResults().splitToList(pair);
            if (parts.size() != 2 || parts.get(0).isEmpty() || !accepts(action, parts.get(0), parts.get(1))) {
                warnInvalid(name, "key=value pairs with valid keys and percent-encoded values");
            }
        }
    }

    private static boolean accepts(BiConsumer<String, String> action, String key, String encoded) {
        try {
            action.accept(key, URLDecoder.decode(encoded.replace("+", "%2B"), UTF_8)); // a plus is not a space
            return true;
        } catch (IllegalArgumentException invalid) {
            return false;
        }
    }

    void warnInvalid(String name, String expected) {
        LOG.warn("ignoring an invalid tracing setting variable={} expected=\"{}\"", name, expected);
    }

    /** The names of the {@code OTEL_} variables that are set but have not been read. */
    List<String> unread() {
        return variables.keySet().stream()
                .filter(name -> name.startsWith("OTEL_") && isSet(name) && !read.contains(name))
                .sorted()
                .toList();
    }
}
