package io.metastore.spring;

import io.metastore.embedded.client.ConnectionState;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;

/**
 * The application's liveness and readiness, combined with the store's. It publishes no events, because an event for a
 * regained quorum would overwrite a state that the application has set itself.
 */
final class StoreAvailability extends ApplicationAvailabilityBean {
    private final Connection.Open store;
    private final CompletableFuture<Void> terminated;

    StoreAvailability(Connection.Open store) {
        this.store = store;
        this.terminated = store.member() == null
                ? new CompletableFuture<>()
                : store.member().whenTerminated();
    }

    @Override
    public <S extends AvailabilityState> @Nullable AvailabilityChangeEvent<S> getLastChangeEvent(Class<S> type) {
        if (type == LivenessState.class && terminated.isDone()) {
            return new AvailabilityChangeEvent<>(this, type.cast(LivenessState.BROKEN));
        }
        if (type == ReadinessState.class
                && store.properties().affectsReadiness()
                && store.client().connectionState() != ConnectionState.CONNECTED) {
            return new AvailabilityChangeEvent<>(this, type.cast(ReadinessState.REFUSING_TRAFFIC));
        }
        return super.getLastChangeEvent(type);
    }
}
