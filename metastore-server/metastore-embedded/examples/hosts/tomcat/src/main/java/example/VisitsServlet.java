package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.RemoteClient;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/** Counts visits in an embedded member, with both the in-process and the remote client. */
public class VisitsServlet extends HttpServlet {
    private final Semaphore seen = new Semaphore(0);
    private MetaStore store;
    private RemoteClient remote;

    @Override
    public void init() {
        store = MetaStore.inMemory(Path.of(getInitParameter("data-dir")))
                .listen("http://127.0.0.1:0")
                .start();
        remote = MetaStore.connect(store.clientEndpoints());
        // The listener makes the JVM start the carriers and the timer of virtual threads, which outlive this application.
        remote.watch("visits", event -> {
            LockSupport.parkNanos(1_000_000);
            seen.release();
        });
    }

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
        try (var lock = remote.lock("counter")) {
            remote.put("visits", request.getRemoteAddr());
            seen.acquire();
            store.client().put("last-holder", String.valueOf(lock.fencingToken()));
            response.getWriter()
                    .print(store.client().get("visits").orElseThrow().version());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            response.sendError(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
        }
    }

    @Override
    public void destroy() {
        remote.close();
        store.close();
    }
}
