package io.metastore.server.grpc.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.ServerCallStreamObserver;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class KeepAliveStreamTest {
    private final List<Long> responses = new ArrayList<>();
    private int requested;
    private boolean completed;

    @Test
    void stalledRenewalDoesNotHoldUpOtherLeases() {
        AtomicLong time = new AtomicLong();
        CompletableFuture<Void> applied = new CompletableFuture<>();
        KeepAliveStream stream = new KeepAliveStream(
                new Call(),
                id -> (id == 1 ? applied : CompletableFuture.<Void>completedFuture(null))
                        .thenApply(done ->
                                LeaseKeepAliveResponse.newBuilder().setID(id).build()),
                time::get);

        send(stream, 1, 2);
        assertThat(responses).isEmpty();

        time.addAndGet(TimeUnit.MILLISECONDS.toNanos(500));
        send(stream, 1, 2);
        stream.onCompleted();
        assertThat(responses).containsExactly(2L, 2L);
        assertThat(completed).isFalse();

        applied.complete(null);
        assertThat(responses).containsExactly(2L, 2L, 1L, 1L);
        assertThat(completed).isTrue();
    }

    private void send(KeepAliveStream stream, long... ids) {
        for (long id : ids) {
            assertThat(requested).isOne();
            requested--;
            stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        }
    }

    private final class Call extends ServerCallStreamObserver<LeaseKeepAliveResponse> {
        @Override
        public void request(int count) {
            requested += count;
        }

        @Override
        public void onNext(LeaseKeepAliveResponse response) {
            responses.add(response.getID());
        }

        @Override
        public void onCompleted() {
            completed = true;
        }

        @Override
        public void onError(Throwable failure) {
            throw new AssertionError(failure);
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void disableAutoRequest() {}

        @Override
        public void disableAutoInboundFlowControl() {}

        @Override
        public void setOnReadyHandler(Runnable handler) {}

        @Override
        public void setOnCancelHandler(Runnable handler) {}

        @Override
        public void setCompression(String name) {}

        @Override
        public void setMessageCompression(boolean enable) {}
    }
}
