package io.metastore.server.internal.member.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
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
        assertThat(thread.get().isVirtual()).isTrue();

        threads.close();

        assertStopped(call);
        thread.get().join();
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
