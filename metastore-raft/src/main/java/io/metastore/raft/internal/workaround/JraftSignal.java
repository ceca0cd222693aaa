package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.NodeImpl;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leaves SIGUSR2 to who has it. jraft takes it when its node's class is initialized, to write files about itself into the working
 * directory, and has no switch for that. But the JVM stops threads by it: the flight recorder would get no samples, and each of its
 * attempts would be three more files.
 */
public final class JraftSignal {
    private static final Logger log = LoggerFactory.getLogger(JraftSignal.class);

    private JraftSignal() {}

    /** To be called before jraft's node is first used. */
    public static void leaveAlone() {
        try {
            // By their names: of any other use the compiler warns, and cannot be told not to.
            Class<?> signals = Class.forName("sun.misc.Signal");
            Class<?> handlers = Class.forName("sun.misc.SignalHandler");
            Method handle = signals.getMethod("handle", signals, handlers);
            Object signal = signals.getConstructor(String.class).newInstance("USR2");
            // A handler is known only by replacing it.
            Object before =
                    handle.invoke(null, signal, handlers.getField("SIG_IGN").get(null));
            try {
                MethodHandles.lookup().ensureInitialized(NodeImpl.class);
            } finally {
                handle.invoke(null, signal, before);
            }
        } catch (ReflectiveOperationException noSuchSignal) {
            log.debug("SIGUSR2 cannot be handled here, so not by jraft either", noSuchSignal);
        }
    }
}
