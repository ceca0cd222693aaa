package io.metastore.server.internal.net.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.net.admission.Admission;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameListener;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** gRPC retains the frames of a request until its service reads it. Those must not hold the connection's read buffers. */
class UnfinishedCallsTest {
    private final List<ByteBuf> retained = new ArrayList<>();
    private final Http2ConnectionHandler http2 = new Http2ConnectionHandlerBuilder()
            .frameListener(new Http2FrameAdapter() {
                @Override
                public int onDataRead(ChannelHandlerContext ctx, int stream, ByteBuf data, int padding, boolean end) {
                    retained.add(data.retain());
                    return padding;
                }
            })
            .build();

    @ParameterizedTest
    @CsvSource({
        "/etcdserverpb.KV/Range,    3,     8",
        "/etcdserverpb.KV/Range,    3000,  1",
        "/etcdserverpb.KV/Put,      20000, 1",
        "/etcdserverpb.KV/Put,      20000, 5000",
        "/etcdserverpb.Watch/Watch, 3000,  7",
    })
    void smallFramesReachGrpcAsFewCopies(String method, int messageBytes, int frameBytes) throws Exception {
        EmbeddedChannel connection = new EmbeddedChannel(http2);
        new Admission(new MemoryAccount(64 << 20), new RequestSizeLimit(1 << 20, 1 << 20)).install(connection, http2);
        ChannelHandlerContext context = connection.pipeline().context(http2);
        Http2FrameListener decoded = http2.decoder().frameListener();
        http2.connection().remote().createStream(1, false);
        decoded.onHeadersRead(context, 1, new DefaultHttp2Headers().path(method), 0, (short) 16, false, 0, false);
        ByteBuf read = Unpooled.buffer().writeByte(0).writeInt(messageBytes);
        for (int i = 0; i < messageBytes; i++) {
            read.writeByte(i);
        }

        while (read.isReadable()) {
            decoded.onDataRead(context, 1, read.readSlice(Math.min(frameBytes, read.readableBytes())), 0, false);
        }

        assertThat(read.refCnt()).isOne();
        assertThat(retained).hasSizeLessThanOrEqualTo(10);
        assertThat(Unpooled.wrappedBuffer(retained.toArray(ByteBuf[]::new))).isEqualTo(read.readerIndex(0));
        connection.finishAndReleaseAll();
    }
}
