package io.metastore.server.config;

import java.util.List;

/** An invalid configuration. The message lists every problem found. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1;

    public ConfigException(String problem) {
        super(problem);
    }

    public ConfigException(List<String> problems) {
        super(
                problems.size() == 1
                        ? problems.getFirst()
                        : "invalid configuration:\n  " + String.join("\n  ", problems));
    }
}
