package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.handler.codec.http2.Http2FrameTypes;
import java.nio.ByteBuffer;

/**
 * Negotiates the framed protocol. The dialer's offer is a valid start of HTTP/2 with one private setting. HTTP/2
 * proxies ignore the setting and respond with their own SETTINGS, which selects gRPC without a timeout.
 */
final class Preface {
    /** The connection preface, and a SETTINGS frame that sets 0xf04d to 1. */
    static final byte[] OFFER = ByteBuffer.allocate(39)
            .put("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII))
            .put(new byte[] {0, 0, 6, Http2FrameTypes.SETTINGS, 0, 0, 0, 0, 0})
            .putShort((short) 0xf04d)
            .putInt(1)
            .array();

    /** The listener's response, "MSP1". Frames follow in both directions. */
    static final int ACCEPT = 0x4d535031;

    private Preface() {}

    /** Whether the first four bytes of a response start an HTTP/2 SETTINGS frame. */
    static boolean isHttp2(int response) {
        return response >>> 24 == 0 && (byte) response == Http2FrameTypes.SETTINGS;
    }
}
