package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.metastore.embedded.MetaStore;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.apache.catalina.Context;
import org.apache.catalina.Wrapper;
import org.apache.catalina.loader.WebappClassLoaderBase;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(300)
class RedeploymentTest {
    private static final int DEPLOYMENTS = 4;

    @TempDir
    Path home;

    private final Tomcat tomcat = new Tomcat();
    private final List<String> complaints = new CopyOnWriteArrayList<>();

    @Test
    void redeploymentsLeaveNoThreadAndNoClassLoader() throws Exception {
        // Tomcat logs here the threads and thread-locals that an application leaves, and classes that it loads too
        // late.
        Logger leakLog = Logger.getLogger(WebappClassLoaderBase.class.getName());
        leakLog.setFilter(record -> {
            // Finalizers run at no fixed time.
            if (record.getLevel().intValue() >= Level.INFO.intValue()
                    && !Thread.currentThread().getName().equals("Finalizer")
                    && !namesExitingThread(record.getMessage())) {
                complaints.add(new SimpleFormatter().format(record));
            }
            return true;
        });
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> complaints.add(thread + ": " + thrown));
        tomcat.setBaseDir(home.toString());
        tomcat.getHost().setAutoDeploy(false);
        // Tomcat's periodic task borrows the application's class loader, and Tomcat then reports its own thread.
        tomcat.getEngine().setBackgroundProcessorDelay(-1);
        tomcat.setPort(0);
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        tomcat.start();
        try {
            Path application = assemble();
            List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
            for (int i = 1; i <= DEPLOYMENTS; i++) {
                loaders.add(deployAndVisit(application, i));
            }

            assertEquals(List.of(), complaints);
            // The JDK's caches can keep the latest loader.
            while (loaders.subList(0, DEPLOYMENTS - 1).stream().anyMatch(loader -> !loader.refersTo(null))) {
                Thread.sleep(200);
                System.gc();
            }
            assertEquals(List.of(), complaints);
        } finally {
            leakLog.setFilter(null);
            tomcat.stop();
            tomcat.destroy();
        }
    }

    /** A thread that has left its pool needs a moment to die, and Tomcat may see it first. */
    private static boolean namesExitingThread(String complaint) {
        if (!complaint.contains("appears to have started a thread")) {
            return false;
        }
        try {
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (complaint.contains("[" + thread.getName() + "]")) {
                    thread.join(5000);
                    if (thread.isAlive()) {
                        return false;
                    }
                }
            }
            return true;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private Path assemble() throws Exception {
        Path application = home.resolve("application");
        Path libraries = Files.createDirectories(application.resolve("WEB-INF/lib"));
        for (Class<?> type : List.of(MetaStore.class, LoggerFactory.class)) {
            Files.copy(locationOf(type), libraries.resolve(type.getSimpleName() + ".jar"));
        }
        String servlet = "example/VisitsServlet.class";
        Path copy = application.resolve("WEB-INF/classes").resolve(servlet);
        Files.createDirectories(copy.getParent());
        Files.copy(locationOf(VisitsServlet.class).resolve(servlet), copy);
        return application;
    }

    private static Path locationOf(Class<?> type) throws Exception {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    private WeakReference<ClassLoader> deployAndVisit(Path application, int visit) throws Exception {
        Context context = tomcat.addContext("", application.toString());
        Wrapper servlet = Tomcat.addServlet(context, "visits", VisitsServlet.class.getName());
        servlet.addInitParameter("data-dir", home.resolve("data").toString());
        context.addServletMappingDecoded("/", "visits");
        URI url = URI.create("http://127.0.0.1:" + tomcat.getConnector().getLocalPort());
        try (InputStream body = url.toURL().openStream()) {
            assertEquals(String.valueOf(visit), new String(body.readAllBytes(), UTF_8));
        }
        ClassLoader loader = servlet.getServlet().getClass().getClassLoader();
        assertEquals(context.getLoader().getClassLoader(), loader);
        tomcat.getHost().removeChild(context);
        return new WeakReference<>(loader);
    }
}
