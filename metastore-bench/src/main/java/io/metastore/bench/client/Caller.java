package io.metastore.bench.client;

/** Makes one call at a time. Calls start and complete in the client's {@linkplain EtcdClient serial context}. */
@FunctionalInterface
public interface Caller {
    /** The error code for a lost connection or watch stream. */
    String UNAVAILABLE = "UNAVAILABLE";

    void call(Request request, ResponseCheck check, Callback callback);

    /** Receives exactly one outcome for each call. */
    interface Callback {
        void onResponse(Response response, long nowNanos);

        void onError(String code, String message);

        /** The caller cannot make any more calls. */
        void onConnectionLost(String message);
    }
}
