package io.metastore.spring;

import java.util.Map;
import java.util.Set;

/**
 * One revision has changed the imported configuration. The environment shows that revision until all synchronous listeners
 * have returned.
 *
 * @param revision the revision of the change
 * @param changed the names of the properties that were added, changed or deleted
 * @param properties all imported properties at that revision
 */
public record ConfigChangedEvent(long revision, Set<String> changed, Map<String, String> properties) {
    public ConfigChangedEvent {
        changed = Set.copyOf(changed);
        properties = Map.copyOf(properties);
    }

    /** Omits the values, which can be secrets. */
    @Override
    public String toString() {
        return "ConfigChangedEvent[revision=" + revision + ", changed=" + changed + "]";
    }
}
