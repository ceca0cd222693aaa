package io.metastore.server.grpc.wire;

import io.grpc.ServerCall;
import io.metastore.server.metrics.CallCounters;
import io.metastore.server.transport.ConnectionBuffers;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replies of one call that are there at the same time, and leave in one buffer. For each message gRPC makes a buffer, a
 * command and promises, and takes them through the pipeline: for a small one that is most of what it costs.
 *
 * <p>On the wire messages follow each other, each behind its prefix; how many are in a frame does not matter. gRPC's
 * library cannot be given several. So it is given the first, whose buffer {@link ConnectionBuffers} makes large enough
 * for all, and as soon as it has written that one the others are written behind it. gRPC promises neither that it asks
 * the connection's allocator for the buffer, nor that it sends all that is in it. The former is looked at each time:
 * unless the first stands there, alone and as it is, the others are sent one by one, as with compression. The latter is
 * shown by {@code ResponseBatchTest}, which also fails where a new version of gRPC has them sent one by one.
 *
 * <p>In process there is no buffer, and each is sent when it is added. Belongs to the lane of its call.
 */
public final class ResponseBatch {
    /** With prefixes: a DATA frame for clients that do not take larger ones. A larger reply is sent by itself. */
    static final int MAX_BYTES = 16 << 10;
    /** What is in front of each message: whether it is compressed, and its length. */
    static final int PREFIX_BYTES = 5;

    private static final int UNCOMPRESSED = 0;

    private final ServerCall<?, EncodedResponse> call;
    private final @Nullable ConnectionBuffers buffers;

    private final List<EncodedResponse> replies = new ArrayList<>();
    private long bytes;

    // While they are sent.
    private int sent;
    private long followingBytes;
    private ConnectionBuffers.@Nullable Room room;

    public ResponseBatch(ServerCall<?, EncodedResponse> call) {
        this.call = call;
        this.buffers = call.getAttributes().get(ConnectionBuffers.OF_CONNECTION);
    }

    /**
     * Takes one more, and sends what is enough for a frame. False if there was no memory for that outside the heap, and
     * the call is closed.
     */
    public boolean add(EncodedResponse reply) {
        if (buffers == null) {
            return GrpcErrors.send(call, reply);
        }
        long size = PREFIX_BYTES + reply.size();
        if (bytes + size > MAX_BYTES && !send()) {
            return false;
        }
        replies.add(reply);
        bytes += size;
        return bytes < MAX_BYTES || send();
    }

    /** Sends what was added and is still here. False as with {@link #add}. */
    public boolean send() {
        boolean open = replies.isEmpty() || sendFirst();
        while (open && sent < replies.size()) {
            open = GrpcErrors.send(call, replies.get(sent++));
        }
        replies.clear();
        bytes = 0;
        sent = 0;
        return open;
    }

    /** And all others with it, if gRPC does as it is expected to. */
    private boolean sendFirst() {
        EncodedResponse first = replies.get(0);
        sent = 1;
        if (buffers == null || replies.size() == 1) {
            return GrpcErrors.send(call, first);
        }
        followingBytes = 0;
        room = buffers.widenNext(PREFIX_BYTES + (int) first.size(), (int) bytes);
        try {
            return GrpcErrors.send(call, first.leading(this));
        } finally {
            buffers.widenNone();
            room = null;
        }
    }

    /** gRPC has just written the first, of so many bytes. */
    void follow(int firstBytes) throws IOException {
        ByteBuf buffer = room == null ? null : room.buffer();
        if (buffer == null || !holdsOnly(buffer, firstBytes)) {
            return;
        }
        ByteBufOutputStream target = new ByteBufOutputStream(buffer);
        for (EncodedResponse reply : replies.subList(1, replies.size())) {
            int size = (int) reply.size();
            target.writeByte(UNCOMPRESSED);
            target.writeInt(size);
            reply.writeTo(target);
            followingBytes += size;
        }
        sent = replies.size();
    }

    private static boolean holdsOnly(ByteBuf buffer, int messageBytes) {
        int start = buffer.readerIndex();
        return buffer.readableBytes() == PREFIX_BYTES + messageBytes
                && buffer.getByte(start) == UNCOMPRESSED
                && buffer.getInt(start + 1) == messageBytes;
    }

    /** Counts those that have left with the first, which its call has counted like any message. */
    public void countFollowing(CallCounters calls) {
        calls.sent(sent - 1, followingBytes);
    }
}
