package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.peer.MembersResponse;
import io.metastore.raft.Leadership;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.replication.LeaderCalls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class LeaderCallsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final ClusterView VIEW = new ClusterView() {
        @Override
        public boolean wasRemoved(long member) {
            return false;
        }

        @Override
        public MembersResponse members() {
            return MembersResponse.getDefaultInstance();
        }
    };

    @Test
    void callThatItsCallerGaveUpIsNotSentToTheNextLeader() throws Exception {
        var timer = Executors.newSingleThreadScheduledExecutor();
        var settings = new PeerNetwork.Settings(
                1,
                1,
                List.of(),
                List.of(),
                null,
                TestDialers.plain(),
                TestDialers.sharedKey(),
                1 << 20,
                "calls-",
                TIMEOUT,
                reporter -> {});
        try (PeerNetwork peers = PeerNetwork.start(settings, VIEW)) {
            var leadership = new AtomicReference<>(new Leadership(1, 0, false, false));
            List<Long> served = new CopyOnWriteArrayList<>();
            var echo = new LeaderCalls(leadership::get, peers, timer)
                    .register(new PeerMethod<>("echo", Codec.LONG, Codec.LONG), request -> {
                        served.add(request);
                        return CompletableFuture.completedFuture(request);
                    });
            echo.call(1L, TIMEOUT).completeExceptionally(new TimeoutException());
            CompletableFuture<Long> awaited = echo.call(2L, TIMEOUT);

            timer.submit(() -> leadership.set(new Leadership(2, 1, true, true))).get();

            assertThat(awaited.get(1, TimeUnit.MINUTES)).isEqualTo(2);
            timer.submit(() -> {}).get(); // the retry has passed every pending call
            assertThat(served).containsExactly(2L);
        } finally {
            timer.shutdownNow();
        }
    }
}
