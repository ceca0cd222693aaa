package io.metastore.embedded.internal.calls;

import com.google.common.util.concurrent.MoreExecutors;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.Watch;
import io.metastore.internal.remote.Router;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the state of a connection to the application's listeners. Thread-safe. */
public final class ConnectionStates {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionStates.class);
    private static final int MAX_QUEUED = 16;

    private final ClientRuntime runtime;
    private final Router router;
    private final Set<Subscription> subscriptions = ConcurrentHashMap.newKeySet();

    public ConnectionStates(ClientRuntime runtime, Router router) {
        this.runtime = runtime;
        this.router = router;
    }

    public ConnectionState current() {
        return of(runtime, router);
    }

    public static ConnectionState of(ClientRuntime runtime, Router router) {
        if (runtime.isClosed()) {
            return ConnectionState.CLOSED;
        }
        return switch (router.connectivity()) {
            case CONNECTING -> ConnectionState.CONNECTING;
            case CONNECTED -> ConnectionState.CONNECTED;
            case DEGRADED -> ConnectionState.DEGRADED;
            case DISCONNECTED -> ConnectionState.DISCONNECTED;
        };
    }

    public Watch subscribe(Consumer<ConnectionState> listener) {
        Subscription subscription = new Subscription(listener);
        subscriptions.add(subscription);
        subscription.update();
        return subscription;
    }

    public void publish() {
        subscriptions.forEach(Subscription::update);
    }

    private final class Subscription implements Watch {
        private final Consumer<ConnectionState> listener;
        private final Executor serial = MoreExecutors.newSequentialExecutor(runtime::runListener);
        private final Queue<ConnectionState> queued = new ArrayDeque<>();
        private final CompletableFuture<Void> closed = new CompletableFuture<>();
        private @Nullable ConnectionState delivered;

        Subscription(Consumer<ConnectionState> listener) {
            this.listener = listener;
        }

        void update() {
            synchronized (queued) {
                queued.add(current());
                if (queued.size() > MAX_QUEUED) {
                    queued.remove();
                    return;
                }
            }
            serial.execute(this::deliverNext);
        }

        private void deliverNext() {
            ConnectionState state;
            synchronized (queued) {
                state = queued.remove();
            }
            if (state == delivered || closed.isDone()) {
                return;
            }
            delivered = state;
            try {
                listener.accept(state);
            } catch (Throwable thrown) {
                LOG.error("a connection listener failed state={}", state, thrown);
            }
            if (state == ConnectionState.CLOSED) {
                close();
            }
        }

        @Override
        public CompletableFuture<Void> whenClosed() {
            return Futures.observe(closed.copy(), runtime::runListener);
        }

        @Override
        public void close() {
            subscriptions.remove(this);
            closed.complete(null);
        }
    }
}
