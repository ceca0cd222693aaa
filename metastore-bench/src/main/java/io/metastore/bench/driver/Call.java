package io.metastore.bench.driver;

import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import org.jspecify.annotations.Nullable;

/**
 * One call of an operation.
 *
 * @param next chooses the following call once the response has passed its check
 */
public record Call(Request request, ResponseCheck check, Continuation next) {
    /** Chooses the next call of an operation. */
    @FunctionalInterface
    public interface Continuation {
        /** Returns null if the operation is complete. */
        @Nullable
        Call after(Response response);
    }

    /** Returns the final call of an operation, whose response is not checked. */
    public static Call of(Request request) {
        return of(request, ResponseCheck.NONE);
    }

    /** Returns the final call of an operation. */
    public static Call of(Request request, ResponseCheck check) {
        return new Call(request, check, response -> null);
    }

    /** Returns this chain of calls followed by another. */
    public Call then(Call following) {
        return new Call(request, check, response -> {
            Call rest = next.after(response);
            return rest == null ? following : rest.then(following);
        });
    }
}
