package io.metastore.embedded.internal.calls;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.RejectedException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Passes results from the member's threads to the application's. */
public final class Futures {
    private Futures() {}

    /** Waits for a request. An interrupt leaves its outcome unknown. */
    public static <T> T await(CompletableFuture<T> request) {
        try {
            return awaitInterruptibly(request);
        } catch (InterruptedException interrupted) {
            throw interrupted(interrupted);
        }
    }

    public static <T> T awaitInterruptibly(CompletableFuture<T> request) throws InterruptedException {
        try {
            return request.get();
        } catch (InterruptedException interrupted) {
            abandon(request);
            throw interrupted;
        } catch (ExecutionException failed) {
            throw withCallerStack(Errors.unwrap(failed));
        }
    }

    private static MetaStoreException withCallerStack(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        Reason reason = failure instanceof MetaStoreException known ? known.reason() : Reason.OTHER;
        return failure instanceof RejectedException
                ? new RejectedException(reason, message)
                : new OutcomeUnknownException(reason, message, failure);
    }

    /** Returns a future that completes on {@code executor}. If the application completes it first, the request is abandoned. */
    public static <T> CompletableFuture<T> deliver(CompletableFuture<? extends T> request, Executor executor) {
        return deliver(request, executor, new CompletableFuture<>());
    }

    public static <T> CompletableFuture<T> deliver(
            CompletableFuture<? extends T> request, Executor executor, CompletableFuture<T> result) {
        request.whenComplete((value, failure) -> executor.execute(() -> {
            if (failure != null) {
                result.completeExceptionally(Errors.unwrap(failure));
            } else if (!result.complete(value)) {
                abandon(request);
            }
        }));
        result.whenComplete((value, failure) -> {
            if (failure == null) {
                request.cancel(false);
            } else {
                abandon(request);
            }
        });
        return result;
    }

    /** Like {@link #deliver} for a state that the application may poll: once it is reached, the result is complete. */
    public static <T> CompletableFuture<T> observe(CompletableFuture<T> state, Executor executor) {
        return deliver(state, state.isDone() ? Runnable::run : executor);
    }

    /** Waits despite interrupts, for a step of closing. Returns whether the step has completed, normally or not. */
    public static boolean awaitQuietly(CompletableFuture<?> step, Duration limit) {
        try {
            Uninterruptibles.getUninterruptibly(step, TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException | CancellationException | TimeoutException reportedByTheStep) {
            return step.isDone();
        }
    }

    /** Restores the interrupt flag and returns the exception to throw. */
    public static OutcomeUnknownException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new OutcomeUnknownException(Reason.INTERRUPTED, "interrupted while waiting for the response", cause);
    }

    public static void sleep(Duration pause) {
        try {
            Thread.sleep(pause.toMillis());
        } catch (InterruptedException cause) {
            throw interrupted(cause);
        }
    }

    /** Cancels a request, or releases its result if it has one already. */
    private static void abandon(CompletableFuture<?> request) {
        request.cancel(false);
        request.thenAccept(value -> {
            if (value instanceof Releasable resource) {
                resource.release();
            }
        });
    }

    /** A result that must be released if it never reaches the application. */
    public interface Releasable {
        /** Must not block. */
        void release();
    }
}
