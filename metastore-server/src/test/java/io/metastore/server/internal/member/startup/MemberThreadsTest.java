package io.metastore.server.internal.member.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class MemberThreadsTest {
    @AutoClose
    private final MemberThreads threads = new MemberThreads("test-", (_, _) -> {});

    @Test
    void blockingCallFailsWithTheCauseOfTheFutureThatItAwaits() {
        IOException cause = new IOException();

        var call = threads.blocking().call(CompletableFuture.failedFuture(cause)::get);

        assertThat(catchThrowable(call::get)).cause().isSameAs(cause);
    }

    @Test
    void closeEndsAWaitingCallAndItsThread() throws Exception {
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        var call = threads.blocking().run(() -> {
            thread.complete(Thread.currentThread());
            new CompletableFuture<>().get();
        });
        assertThat(thread.get().isVirtual()).isFalse();

        threads.close();

        assertStopped(call);
        thread.get().join();
    }

    @Test
    void callsThatTakeEveryThreadAndThenNeedAnotherCallAllComplete() {
        CompletableFuture<Void> full = new CompletableFuture<>();
        List<CompletableFuture<Void>> calls = Stream.generate(
                        () -> threads.blocking().run(() -> {
                            full.get();
                            threads.blocking().run(() -> {}).get();
                        }))
                .limit(1000)
                .toList();
        assertThat(calls).filteredOn(call -> !call.isDone()).hasSize(64);
        assertThat(calls.getLast().exceptionNow()).hasMessageContaining(EtcdError.TOO_MANY_REQUESTS.text());

        full.complete(null);

        calls.forEach(call -> call.exceptionally(refused -> null).join());
    }

    @Test
    void blockingCallIsRefusedAfterClose() {
        threads.close();

        assertStopped(threads.blocking().run(() -> {}));
    }

    private static void assertStopped(CompletableFuture<?> call) {
        assertThat(catchThrowable(() -> call.getNow(null)))
                .cause()
                .isInstanceOfSatisfying(
                        EtcdException.class, known -> assertThat(known.error()).isEqualTo(EtcdError.STOPPED));
    }
}
