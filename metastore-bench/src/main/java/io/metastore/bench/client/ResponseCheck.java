package io.metastore.bench.client;

import org.jspecify.annotations.Nullable;

/** Verifies the response to one call. A wrong response counts as an error, not as an operation. */
@FunctionalInterface
public interface ResponseCheck {
    /** Decodes the response and accepts it. */
    ResponseCheck ANY = response -> null;

    /** Accepts any non-empty response without decoding it. */
    ResponseCheck NONE = minBytes(1);

    /** Returns why the response is wrong, or null. Runs in the client's {@linkplain EtcdClient serial context}. */
    @Nullable
    String problem(Response response);

    /**
     * Receives each returned key-value in order. May run outside the
     * serial context, so it must touch only the state of its own call.
     */
    default void onKeyValue(KeyValueView kv) {}

    /** Returns false if only the size matters, in which case our own client does not buffer the response. */
    default boolean needsBody() {
        return true;
    }

    /** Checks the encoded size only, where the client exposes it. */
    static ResponseCheck minBytes(long expected) {
        return new ResponseCheck() {
            @Override
            public @Nullable String problem(Response response) {
                return response.messages == 0 || response.bytes >= expected
                        ? null
                        : "response of " + response.bytes + " bytes, at least " + expected + " expected";
            }

            @Override
            public boolean needsBody() {
                return false;
            }
        };
    }

    /** Requires a get to return this value. */
    static ResponseCheck value(byte[] expected) {
        return new ResponseCheck() {
            private @Nullable String problem = "the key is missing";

            @Override
            public void onKeyValue(KeyValueView kv) {
                problem = kv.valueEquals(expected, 0, expected.length) ? null : "wrong value";
            }

            @Override
            public @Nullable String problem(Response response) {
                return problem;
            }
        };
    }
}
