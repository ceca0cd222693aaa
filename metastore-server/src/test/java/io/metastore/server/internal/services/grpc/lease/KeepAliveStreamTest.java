package io.metastore.server.internal.services.grpc.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.ServerCallStreamObserver;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class KeepAliveStreamTest {
    private final List<Long> responses = new ArrayList<>();
    private final List<Long> started = new ArrayList<>();
    private final Map<Long, CompletableFuture<LeaseKeepAliveResponse>> renewing = new HashMap<>();
    private final List<Runnable> stallChecks = new ArrayList<>();
    private final RenewalWindows windows = new RenewalWindows(2000);
    private int requested;
    private boolean completed;
    private Throwable failure;
    private int readyThreshold = 32 << 10; // gRPC's default
    private boolean clientReads = true;
    private Runnable onReady = () -> {};

    @Test
    void renewsConcurrentlyAndRespondsInRequestOrder() {
        KeepAliveStream stream = open();

        send(stream, 1, 2, 3);
        stream.onCompleted();
        assertThat(started).containsExactly(1L, 2L, 3L);

        finish(3, 2);
        assertThat(responses).isEmpty();
        finish(1);
        assertThat(responses).containsExactly(1L, 2L, 3L);
        assertThat(completed).isTrue();
    }

    @Test
    void repeatedRequestsShareTheNextRenewal() {
        KeepAliveStream stream = open();

        send(stream, 1, 1, 1, 1);
        finish(1);
        assertThat(responses).hasSize(1);

        finish(1);
        assertThat(responses).hasSize(4);
        assertThat(started).hasSize(2);
    }

    @Test
    void stalledRenewalDoesNotHoldUpOtherLeases() {
        KeepAliveStream stream = open();

        send(stream, 1, 2, 1, 3);
        finish(2, 3);
        assertThat(responses).isEmpty();

        stallChecks.remove(0).run();
        send(stream, 2);
        finish(2);
        stream.onCompleted();
        assertThat(responses).containsExactly(2L, 3L, 2L);
        assertThat(completed).isFalse();

        finish(1, 1);
        assertThat(responses).containsExactly(2L, 3L, 2L, 1L, 1L);
        assertThat(completed).isTrue();
    }

    @Test
    void streamsShareABoundedWindowThatOutlivesACancellation() {
        KeepAliveStream first = open();
        int window = fill(first, 0);
        assertThat(window).isEqualTo(1008);
        first.onError(new IllegalStateException("cancelled"));
        assertThat(fill(open(), 10_000)).isEqualTo(508);

        finish(LongStream.range(0, window).toArray());

        assertThat(responses).isEmpty();
        assertThat(fill(open(), 20_000)).isEqualTo(758);
    }

    @Test
    void responsesThatAClientDoesNotReadStayInItsWindow() {
        clientReads = false;
        int window = fill(open(), 0);

        finish(LongStream.range(0, window).toArray());
        assertThat(responses).hasSizeLessThan(30);
        assertThat(windows.open().tryResize(window + 500)).isFalse();

        clientReads = true;
        onReady.run();
        assertThat(responses).hasSize(window).isSorted();
    }

    @Test
    void clientThatReadsNothingLosesItsStreamAndItsWindow() {
        clientReads = false;
        int window = fill(open(), 0);
        finish(LongStream.range(0, window).toArray());

        for (int check = 0; check < 3 * KeepAliveStream.MAX_UNREAD_CHECKS; check++) {
            stallChecks.removeFirst().run();
            readyThreshold += 50;
            onReady.run();
        }
        assertThat(failure).as("a slow client").isNull();

        while (!stallChecks.isEmpty()) {
            stallChecks.removeFirst().run();
        }
        assertThat(failure).hasMessageStartingWith("UNAVAILABLE");
        assertThat(windows.open().tryResize(2000)).isTrue();
    }

    private KeepAliveStream open() {
        return new KeepAliveStream(
                new Call(),
                id -> {
                    started.add(id);
                    return renewing.computeIfAbsent(id, first -> new CompletableFuture<>());
                },
                windows.open(),
                stallChecks::add);
    }

    private void finish(long... ids) {
        for (long id : ids) {
            renewing.remove(id)
                    .complete(LeaseKeepAliveResponse.newBuilder().setID(id).build());
        }
    }

    /** Sends requests until the stream reads no more, and returns their number. */
    private int fill(KeepAliveStream stream, long firstId) {
        int sent = 0;
        while (requested > 0) {
            send(stream, firstId + sent++);
        }
        return sent;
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
        public void onError(Throwable cause) {
            failure = cause;
        }

        @Override
        public boolean isReady() {
            return clientReads || responses.size() * 50 < readyThreshold;
        }

        @Override
        public void setOnReadyThreshold(int bytes) {
            readyThreshold = bytes;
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
        public void setOnReadyHandler(Runnable handler) {
            onReady = handler;
        }

        @Override
        public void setOnCancelHandler(Runnable handler) {}

        @Override
        public void setCompression(String name) {}

        @Override
        public void setMessageCompression(boolean enable) {}
    }
}
