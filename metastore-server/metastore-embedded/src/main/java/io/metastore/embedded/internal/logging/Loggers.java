package io.metastore.embedded.internal.logging;

import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stands in for {@link LoggerFactory}. */
public final class Loggers {
    private Loggers() {}

    public static Logger getLogger(String name) {
        return LibraryLogger.wrapIfForeign(name, LoggerFactory.getLogger(name));
    }

    public static Logger getLogger(Class<?> owner) {
        return getLogger(owner.getName());
    }

    /** Never SLF4J's no-op factory, which would make Netty look for another logging library. */
    public static ILoggerFactory getILoggerFactory() {
        return Loggers::getLogger;
    }
}
