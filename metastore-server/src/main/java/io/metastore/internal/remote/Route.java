package io.metastore.internal.remote;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import org.jspecify.annotations.Nullable;

/** The channel to one member. Calls report their progress, from which a {@link Router} can judge the member's health. */
public interface Route {
    Channel channel();

    default void onResponse() {}

    /** Reports that a call, sent at this {@link System#nanoTime}, timed out. */
    default void onTimeout(long sentNanos) {}

    /** Reports a transient failure other than a timeout. */
    default void onFailure() {}

    /** Returns the bytes received on the connection so far, or 0 if they are not counted. */
    default long receivedBytes() {
        return 0;
    }

    /** Whether responses queue after other data for seconds, as on a saturated link. */
    default boolean isCongested() {
        return false;
    }

    /** Opens another connection to the same address, which the caller must shut down. Returns null in process. */
    default @Nullable ManagedChannel openSpareChannel() {
        return null;
    }
}
