package io.metastore.server.gateway;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.util.ReferenceCountUtil;

/**
 * Decodes WebSocket frames and charges partly received ones to {@link BodyMemory}.
 */
final class BoundedFrameDecoder extends WebSocket13FrameDecoder {
    private final BodyMemory memory;
    private final Runnable noRoom;
    private int noted;
    private boolean ended;

    /** @param noRoom told once, and has to close the connection: nothing more is read of it */
    BoundedFrameDecoder(int maxFrameBytes, BodyMemory memory, Runnable noRoom) {
        super(/* expectMaskedFrames= */ true, /* allowExtensions= */ false, maxFrameBytes);
        this.memory = memory;
        this.noRoom = noRoom;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
        if (ended) {
            ReferenceCountUtil.release(message);
            return;
        }
        giveBack(); // a frame that is whole now is counted by its call
        super.channelRead(context, message);
        // Not the bytes in it: for one byte of the next frame all the room of a long one is kept.
        int held = internalBuffer().capacity();
        if (memory.change(0, held)) {
            noted = held;
        } else {
            ended = true;
            noRoom.run();
        }
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
        giveBack();
    }

    private void giveBack() {
        memory.change(noted, 0);
        noted = 0;
    }
}
