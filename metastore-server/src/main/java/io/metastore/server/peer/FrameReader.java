package io.metastore.server.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Decodes frames straight into their arrays, so a partial frame holds no network buffer. Not thread-safe. */
final class FrameReader {
    private static final int BODY_LENGTH = 4;
    private static final int ID = 8;
    private static final int TYPE = 16;
    private static final int METHOD_LENGTH = 17;

    private final byte[] head = new byte[Frame.HEADER_BYTES + Frame.MAX_METHOD_BYTES];
    private final ByteBuffer fields = ByteBuffer.wrap(head);
    private int headBytes;
    private byte @Nullable [] body;
    private int bodyBytes;

    /**
     * Returns the next frame, or null once all input is consumed.
     *
     * @throws ProtocolException if the frame is too large or corrupt
     */
    @Nullable
    Frame read(ByteBuf input, int maxBodyBytes) throws ProtocolException {
        if (body == null) {
            if (!fillHead(input, Frame.HEADER_BYTES)
                    || !fillHead(input, Frame.HEADER_BYTES + Byte.toUnsignedInt(head[METHOD_LENGTH]))) {
                return null;
            }
            int length = fields.getInt(BODY_LENGTH);
            if (length < 0 || length > maxBodyBytes) {
                throw new ProtocolException("peer message of " + Integer.toUnsignedString(length)
                        + " bytes exceeds the limit of " + maxBodyBytes);
            }
            body = new byte[length];
        }
        bodyBytes = fill(input, body, bodyBytes, body.length);
        if (bodyBytes < body.length) {
            return null;
        }
        if (fields.getInt(0) != Frame.checksum(head, headBytes, body)) {
            throw new ProtocolException("checksum mismatch in a peer message");
        }
        String method = new String(head, Frame.HEADER_BYTES, headBytes - Frame.HEADER_BYTES, US_ASCII);
        Frame frame = new Frame(head[TYPE], fields.getLong(ID), method, body);
        headBytes = 0;
        bodyBytes = 0;
        body = null;
        return frame;
    }

    private boolean fillHead(ByteBuf input, int length) {
        headBytes = fill(input, head, headBytes, length);
        return headBytes >= length;
    }

    private static int fill(ByteBuf input, byte[] target, int from, int to) {
        int count = Math.min(to - from, input.readableBytes());
        if (count <= 0) {
            return from;
        }
        input.readBytes(target, from, count);
        return from + count;
    }
}
