package io.metastore.server.internal.replication;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.metastore.storage.state.Outcome;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The party that waits for a write. Once it has left, the write is not proposed, nor proposed again: it could
 * otherwise commit after that client's later writes.
 */
@FunctionalInterface
public interface Requester {
    /** For the member's own commands, and for cleanup after a client. */
    Requester MEMBER = () -> true;

    /** The requester on whose behalf the member makes a call to itself. */
    Context.Key<Requester> ORIGIN = Context.keyWithDefault("metastore-requester", MEMBER);

    /** Any thread. */
    boolean isWaiting();

    /** Receives the outcome of a write even if its call fails, also after a timeout; null if nobody needs that. */
    default @Nullable Consumer<Outcome> lateListener() {
        return null;
    }

    /** The failure of a write that was not proposed. Of those that have left, only one past its deadline can see it. */
    static RuntimeException left() {
        return Status.DEADLINE_EXCEEDED
                .withDescription("context deadline exceeded")
                .asRuntimeException();
    }

    /** The client of the call that this thread handles. Take it in the handler, because continuations have no context. */
    static Requester current() {
        return of(Context.current());
    }

    /** Checks the deadline itself, because after a pause of the process the timer that cancels the call may run last. */
    static Requester of(Context call) {
        return () -> {
            Deadline deadline = call.getDeadline();
            return !call.isCancelled()
                    && (deadline == null || !deadline.isExpired())
                    && ORIGIN.get(call).isWaiting();
        };
    }
}
