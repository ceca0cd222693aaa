package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.NodeImpl;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preserves the SIGUSR2 handler. jraft unconditionally replaces it when its node class is initialized, to dump
 * diagnostics into the working directory. The JVM suspends threads with this signal, so Flight Recorder would get no
 * samples and each attempt would write three files.
 */
public final class JraftSignal {
    private static final Logger log = LoggerFactory.getLogger(JraftSignal.class);

    private JraftSignal() {}

    /** Call this before the first use of jraft's node. */
    public static void leaveAlone() {
        try {
            // Uses reflection, because direct use causes a compiler warning that cannot be suppressed.
            Class<?> signals = Class.forName("sun.misc.Signal");
            Class<?> handlers = Class.forName("sun.misc.SignalHandler");
            Method handle = signals.getMethod("handle", signals, handlers);
            Object signal = signals.getConstructor(String.class).newInstance("USR2");
            // The only way to read a handler is to replace it.
            Object before =
                    handle.invoke(null, signal, handlers.getField("SIG_IGN").get(null));
            try {
                MethodHandles.lookup().ensureInitialized(NodeImpl.class);
            } finally {
                handle.invoke(null, signal, before);
            }
        } catch (ReflectiveOperationException noSuchSignal) {
            log.debug("SIGUSR2 handling is unavailable, so jraft cannot install its handler", noSuchSignal);
        }
    }
}
