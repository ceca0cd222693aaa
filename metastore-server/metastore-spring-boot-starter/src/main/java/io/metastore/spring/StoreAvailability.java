package io.metastore.spring;

import io.metastore.embedded.MetaStore;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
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
    private final BooleanSupplier storeIsReady;
    private final CompletableFuture<Void> terminated;

    StoreAvailability(BooleanSupplier storeIsReady, @Nullable MetaStore member) {
        this.storeIsReady = storeIsReady;
        this.terminated = member == null ? new CompletableFuture<>() : member.whenTerminated();
    }

    @Override
    public <S extends AvailabilityState> @Nullable AvailabilityChangeEvent<S> getLastChangeEvent(Class<S> type) {
        if (type == LivenessState.class && terminated.isDone()) {
            return new AvailabilityChangeEvent<>(this, type.cast(LivenessState.BROKEN));
        }
        if (type == ReadinessState.class && !storeIsReady.getAsBoolean()) {
            return new AvailabilityChangeEvent<>(this, type.cast(ReadinessState.REFUSING_TRAFFIC));
        }
        return super.getLastChangeEvent(type);
    }
}
