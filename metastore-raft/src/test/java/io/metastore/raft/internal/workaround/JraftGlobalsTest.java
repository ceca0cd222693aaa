package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.ByteBufferCollector;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JraftGlobalsTest {
    /** In a class loader of its own, because another test may have initialized jraft first. */
    @Test
    void appendEntriesBuffersAreNotPooled() throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class.forName(JraftGlobals.class.getName(), true, loader);
            Class<?> collector = loader.loadClass(ByteBufferCollector.class.getName());
            Object buffer =
                    collector.getMethod("allocateByRecyclers", int.class).invoke(null, 1 << 20);

            assertThat(collector.getMethod("recycle").invoke(buffer)).isEqualTo(false);
        }
    }
}
