package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;
import com.alipay.sofa.jraft.rpc.RpcUtils;
import com.alipay.sofa.jraft.util.Recyclers;
import com.alipay.sofa.jraft.util.Utils;
import com.google.protobuf.GeneratedMessage;
import java.lang.invoke.MethodHandles;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.logging.Filter;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** Configures jraft's static state without leaving system properties set. Has no effect on classes that the host loaded first. */
public final class JraftGlobals {
    private static final Map<String, String> DEFAULTS = Map.of(
            // A snapshot chunk's buffer grows by this step. With jraft's 1 KiB, reading 1 MiB copies 500 MiB.
            "jraft.byte_buf.size",
            String.valueOf(256 << 10),
            // Each thread would keep up to 256 AppendEntries buffers of up to 4 MiB.
            "jraft.max_collector_size_per_thread",
            "0",
            // An in-process write appends on the application's thread, where an object pool would keep our class
            // loader.
            "jraft.recyclers.maxCapacityPerThread",
            "0",
            // jraft starts timer threads per core, for thousands of groups. A member has one.
            "jraft.available_processors",
            "2",
            // The shared threads exit after a minute without work.
            "jraft.closure.threadpool.size.min",
            "0",
            "jraft.internal.closure.threadpool.size.min",
            "0",
            "jraft.rpc.closure.threadpool.size.min",
            "0");

    /** Held because java.util.logging drops an unreferenced logger together with its filter. */
    private static final Logger PROTOBUF_LOG = Logger.getLogger(GeneratedMessage.class.getName());

    static {
        applyDefaults();
        filterGencodeWarnings();
    }

    private JraftGlobals() {}

    /** Runs the static initializer. Call it before any other use of jraft. */
    public static void initialize() {}

    /** jraft builds the descriptors of all its messages when the first node starts. */
    public static void loadMessages() {
        ProtobufMsgFactory.load();
    }

    private static void applyDefaults() {
        Map<String, String> unset = new HashMap<>(DEFAULTS);
        unset.keySet().removeIf(name -> System.getProperty(name) != null);
        unset.forEach(System::setProperty);
        try {
            MethodHandles.lookup().ensureInitialized(Utils.class);
            MethodHandles.lookup().ensureInitialized(RpcUtils.class);
            MethodHandles.lookup().ensureInitialized(Recyclers.class);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot initialize jraft", e);
        } finally {
            unset.keySet().forEach(System::clearProperty);
        }
    }

    /** Replaces the filter of an earlier class loader, because chaining them would keep all those loaders. */
    private static void filterGencodeWarnings() {
        Filter previous = PROTOBUF_LOG.getFilter();
        if (previous instanceof Supplier<?> earlier
                && earlier.getClass().getName().equals(GencodeFilter.class.getName())) {
            previous = (Filter) earlier.get();
        }
        PROTOBUF_LOG.setFilter(new GencodeFilter(previous));
    }

    /** jraft's messages come from an old protoc, but only peers send them. Warnings about the host's messages still appear. */
    private record GencodeFilter(@Nullable Filter host) implements Filter, Supplier<@Nullable Filter> {
        private static final String WARNING =
                "Vulnerable protobuf generated type in use: " + Node.class.getPackageName();

        @Override
        public boolean isLoggable(LogRecord record) {
            return !String.valueOf(record.getMessage()).startsWith(WARNING)
                    && (host == null || host.isLoggable(record));
        }

        @Override
        public @Nullable Filter get() {
            return host;
        }
    }
}
