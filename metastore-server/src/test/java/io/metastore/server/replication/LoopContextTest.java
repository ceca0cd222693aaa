package io.metastore.server.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LoopContextTest {
    @Test
    void endOfIterationTaskRunsAfterTasksQueuedMeanwhile() throws Exception {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try {
            EventLoop loop = loops.next();
            LoopContext.of(loop);
            List<String> order = new CopyOnWriteArrayList<>();
            CountDownLatch over = new CountDownLatch(1);
            loop.execute(() -> {
                LoopContext.endOfTurn().execute(() -> {
                    order.add("end");
                    over.countDown();
                });
                loop.execute(() -> order.add("answer"));
            });
            assertThat(over.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(order).containsExactly("answer", "end");
        } finally {
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    @Test
    void threadWithoutAnEventLoopCannotDeferTasks() {
        assertThat(LoopContext.endOfTurn()).isNull();
    }
}
