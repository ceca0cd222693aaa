package io.metastore.server.internal.services.grpc.kv;

import io.grpc.Status;
import io.metastore.server.internal.base.scheduler.ReadLane;
import io.metastore.server.internal.services.grpc.kv.UnaryCalls.Answer;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.ReadLimit;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.ResponseForecast;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongConsumer;

/** Measures a write's response on a read thread, and reserves its memory for the call as a read does. */
final class ResponseReservation implements ReadLane.Read {
    private final Command command;
    private final MvccStore store;
    private final Answer answer;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();

    ResponseReservation(Command command, MvccStore store, Answer answer) {
        this.command = command;
        this.store = store;
        this.answer = answer;
    }

    /** Completes when the write may be proposed, or fails with the reason to refuse it. */
    CompletableFuture<Void> ready() {
        return ready;
    }

    @Override
    public void runIn(ReadLane lane, LongConsumer pause) {
        try {
            requireCaller();
            ResponseForecast forecast = lane.limit().read(store, view -> ResponseForecast.of(command, view), held -> {
                pause.accept(held);
                requireCaller();
            });
            CompletableFuture<Void> turn = answer.reserveForWrite(forecast);
            if (turn == null) {
                ready.complete(null);
            } else {
                var _ = turn.whenComplete((granted, failure) -> {
                    if (failure == null) {
                        ready.complete(null);
                    } else {
                        ready.completeExceptionally(failure);
                    }
                });
            }
        } catch (ReadLimit.Exceeded costly) {
            throw costly;
        } catch (RuntimeException failure) {
            ready.completeExceptionally(failure);
        }
    }

    private void requireCaller() {
        if (answer.call().isCancelled()) {
            throw Status.CANCELLED.asRuntimeException();
        }
    }

    @Override
    public void rejected(RejectedExecutionException cause) {
        ready.completeExceptionally(Refusal.READ_QUEUE.refuse().exception());
    }
}
