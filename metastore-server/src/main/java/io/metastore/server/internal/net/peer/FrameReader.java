package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Decodes frames straight into their arrays, so a partial frame holds no network buffer. Not thread-safe. */
final class FrameReader {
    private static final int BODY_LENGTH = 4;
    private static final int ID = 8;
    private static final int TYPE = 16;
    private static final int METHOD_LENGTH = 17;

    /** A larger body grows as its bytes arrive, so that a length alone cannot exhaust the heap. */
    private static final int FIRST_BODY_BYTES = 2 << 20;

    private final byte[] head = new byte[Frame.HEADER_BYTES + Integer.BYTES + Frame.MAX_METHOD_BYTES];
    private final ByteBuffer fields = ByteBuffer.wrap(head);
    private boolean checkedHeaders;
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
        int nameOffset = Frame.HEADER_BYTES + (checkedHeaders ? Integer.BYTES : 0);
        if (!fillHead(input, nameOffset)) {
            return null;
        }
        int nameBytes = Byte.toUnsignedInt(head[METHOD_LENGTH]);
        int length = fields.getInt(BODY_LENGTH);
        if (body == null) {
            if (checkedHeaders && fields.getInt(Frame.HEADER_BYTES) != Frame.headerChecksum(head)) {
                throw new ProtocolException("checksum mismatch in the header of a peer message");
            }
            if (length < 0 || length > maxBodyBytes) {
                throw new ProtocolException("peer message of " + Integer.toUnsignedString(length)
                        + " bytes exceeds the limit of " + maxBodyBytes);
            }
            body = new byte[Math.min(length, FIRST_BODY_BYTES)];
        }
        if (!fillHead(input, nameOffset + nameBytes)) {
            return null;
        }
        long received = (long) bodyBytes + input.readableBytes();
        if (received > body.length && body.length < length) {
            body = Arrays.copyOf(body, (int) Math.min(length, 2 * received));
        }
        bodyBytes = fill(input, body, bodyBytes, body.length);
        if (bodyBytes < length) {
            return null;
        }
        if (fields.getInt(0) != Frame.checksum(head, nameOffset, nameBytes, body)) {
            throw new ProtocolException("checksum mismatch in a peer message");
        }
        String method = new String(head, nameOffset, nameBytes, US_ASCII);
        Frame frame = new Frame(head[TYPE], fields.getLong(ID), method, body);
        checkedHeaders |= frame.type() == Frame.HELLO;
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
