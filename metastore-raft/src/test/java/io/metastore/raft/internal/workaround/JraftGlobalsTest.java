package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.util.ByteBufferCollector;
import com.alipay.sofa.jraft.util.Utils;
import com.google.protobuf.GeneratedMessage;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Filter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class JraftGlobalsTest {
    /** Uses a separate class loader, because another test may have initialized jraft first. */
    @Test
    void appendEntriesBuffersAreNotPooled() throws Exception {
        try (URLClassLoader loader = freshLoader()) {
            Class.forName(JraftGlobals.class.getName(), true, loader);
            Class<?> collector = loader.loadClass(ByteBufferCollector.class.getName());
            Object buffer =
                    collector.getMethod("allocateByRecyclers", int.class).invoke(null, 1 << 20);

            assertThat(collector.getMethod("recycle").invoke(buffer)).isEqualTo(false);
        }
    }

    @Test
    void snapshotReadBufferGrowsInLargeSteps() throws Exception {
        try (URLClassLoader loader = freshLoader()) {
            Class.forName(JraftGlobals.class.getName(), true, loader);

            assertThat(loader.loadClass(Utils.class.getName())
                            .getField("RAFT_DATA_BUF_SIZE")
                            .getInt(null))
                    .isEqualTo(256 << 10);
        }
    }

    /** protobuf warns once per class, hence the fresh class loader. */
    @Test
    void onlyWarningsAboutJraftMessagesAreFiltered() throws Exception {
        JraftGlobals.initialize();
        Logger log = Logger.getLogger(GeneratedMessage.class.getName());
        Filter filter = log.getFilter();
        List<LogRecord> warnings = new CopyOnWriteArrayList<>();
        log.setFilter(warning -> {
            warnings.add(warning);
            return false;
        });
        try (URLClassLoader loader = freshLoader()) {
            byte[] ping = PingRequest.newBuilder().setSendTimestamp(1).build().toByteArray();
            loader.loadClass(PingRequest.class.getName())
                    .getMethod("parseFrom", byte[].class)
                    .invoke(null, ping);
        } finally {
            log.setFilter(filter);
        }

        assertThat(warnings).isNotEmpty().noneMatch(filter::isLoggable);
        String applicationWarning = warnings.get(0).getMessage().replace("com.alipay", "org.example");
        assertThat(filter.isLoggable(new LogRecord(Level.WARNING, applicationWarning)))
                .isTrue();
    }

    private static URLClassLoader freshLoader() throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }
}
