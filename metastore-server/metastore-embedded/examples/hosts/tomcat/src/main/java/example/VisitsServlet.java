package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.RemoteClient;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Path;

/** Counts visits in an embedded member, with both the in-process and the remote client. */
public class VisitsServlet extends HttpServlet {
    private MetaStore store;
    private RemoteClient remote;

    @Override
    public void init() {
        store = MetaStore.inMemory(Path.of(getInitParameter("data-dir")))
                .listen("http://127.0.0.1:0")
                .start();
        remote = MetaStore.connect(store.clientEndpoints());
        remote.watch("visits", event -> {});
    }

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
        try (var lock = remote.lock("counter")) {
            remote.put("visits", request.getRemoteAddr());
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
