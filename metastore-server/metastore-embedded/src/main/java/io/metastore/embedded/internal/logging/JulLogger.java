package io.metastore.embedded.internal.logging;

import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Stands in for {@link Logger}, which gRPC, protobuf and Guava use. The JVM's log manager does not know it. */
public final class JulLogger extends Logger {
    private final org.slf4j.Logger target;

    private JulLogger(String name) {
        super(name, null);
        target = Loggers.getLogger(name);
    }

    public static JulLogger getLogger(String name) {
        return new JulLogger(name);
    }

    @Override
    public boolean isLoggable(Level level) {
        return level.intValue() >= Level.WARNING.intValue()
                || (level.intValue() >= Level.INFO.intValue() && target.isInfoEnabled());
    }

    @Override
    public void log(LogRecord record) {
        if (!isLoggable(record.getLevel())) {
            return;
        }
        String text = new SimpleFormatter().formatMessage(record);
        if (record.getLevel().intValue() >= Level.SEVERE.intValue()) {
            target.error(text, record.getThrown());
        } else if (record.getLevel().intValue() >= Level.WARNING.intValue()) {
            target.warn(text, record.getThrown());
        } else {
            target.info(text, record.getThrown());
        }
    }
}
