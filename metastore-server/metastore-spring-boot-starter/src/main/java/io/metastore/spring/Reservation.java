package io.metastore.spring;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/** Holds an import's place among the property sources until its keys load, and records the lookups that missed them. */
final class Reservation extends MapPropertySource {
    private static final String NAME = "reserved for ";

    final ConfigImport.Resource resource;
    final Set<String> lookups = ConcurrentHashMap.newKeySet();

    Reservation(ConfigImport.Resource resource) {
        super(NAME + resource, Map.of());
        this.resource = resource;
    }

    /** Whether the source is a reservation, or the imported keys that have replaced one. */
    static boolean isImport(PropertySource<?> source) {
        return source.getName().startsWith(NAME + ConfigImport.SCHEME)
                || source.getName().startsWith(ConfigImport.SCHEME);
    }

    @Override
    public @Nullable Object getProperty(String name) {
        lookups.add(name);
        return null;
    }
}
