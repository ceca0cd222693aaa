package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the readiness notification for systemd units with {@code Type=notify}. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class ServiceManagerIT {
    private final BlockingQueue<String> notifications = new LinkedBlockingQueue<>();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());

    @TempDir
    Path directory;

    @AfterEach
    void stopListening() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @Test
    void notifiesFileSystemSocket() throws Exception {
        Path socket = directory.resolve("notify");

        assertNotifies(socket.toString(), socket.toString());
    }

    @Test
    void notifiesAbstractSocket() throws Exception {
        String name = "metastore-" + UUID.randomUUID();

        assertNotifies("\0" + name, "@" + name);
    }

    @Test
    void unreachableServiceManagerDoesNotBlockStartup() {
        Program program = Binaries.metastore().withEnvironment("NOTIFY_SOCKET", "/no/such/socket");
        try (ProcessMember member = new ProcessMember(program, directory.resolve("data")).start()) {
            member.stop();
        }
    }

    private void assertNotifies(String bindAddress, String notifySocket) throws InterruptedException {
        Channel listener = new Bootstrap()
                .group(loop)
                .channel(EpollDomainDatagramChannel.class)
                .handler(new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, DomainDatagramPacket packet) {
                        notifications.add(packet.content().toString(UTF_8));
                    }
                })
                .bind(new DomainSocketAddress(bindAddress))
                .sync()
                .channel();
        Program program = Binaries.metastore().withEnvironment("NOTIFY_SOCKET", notifySocket);
        try (ProcessMember member = new ProcessMember(program, directory.resolve("data")).start()) {
            assertThat(notifications.poll(20, TimeUnit.SECONDS)).isEqualTo("READY=1");

            member.stop();

            assertThat(notifications.poll(20, TimeUnit.SECONDS)).isEqualTo("STOPPING=1");
            assertThat(notifications).isEmpty();
        }
        listener.close().sync();
    }
}
