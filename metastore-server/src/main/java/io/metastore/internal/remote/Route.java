package io.metastore.internal.remote;

import io.grpc.Channel;

/** The channel to one member. Calls report their progress, from which a {@link Router} can judge the member's health. */
public interface Route {
    Channel channel();

    default void onResponse() {}

    /** Reports that a call, sent at this {@link System#nanoTime}, timed out. */
    default void onTimeout(long sentNanos) {}

    /** Reports a transient failure other than a timeout. */
    default void onFailure() {}
}
