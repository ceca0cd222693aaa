package io.metastore.spring;

import java.util.Map;
import java.util.Set;
import org.springframework.context.ApplicationEvent;

/**
 * One revision has changed the imported configuration. The environment shows that revision until all synchronous listeners
 * have returned.
 */
public final class ConfigChangedEvent extends ApplicationEvent {
    private final long revision;
    private final Set<String> changed;
    private final Map<String, String> properties;

    /** The source is the application context whose environment has changed. */
    public ConfigChangedEvent(Object source, long revision, Set<String> changed, Map<String, String> properties) {
        super(source);
        this.revision = revision;
        this.changed = Set.copyOf(changed);
        this.properties = Map.copyOf(properties);
    }

    public long revision() {
        return revision;
    }

    /** Returns the names of the properties that were added, changed or deleted. */
    public Set<String> changed() {
        return changed;
    }

    /** Returns all imported properties at this revision. */
    public Map<String, String> properties() {
        return properties;
    }

    /** Omits the values, which can be secrets. */
    @Override
    public String toString() {
        return "ConfigChangedEvent[revision=" + revision + ", changed=" + changed + "]";
    }
}
