package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A message of the framed peer protocol. Members of different releases use it, so the layout and codes are fixed.
 *
 * <pre>
 *  0 int   CRC32C of the rest of the frame
 *  4 int   length of the body
 *  8 long  request ID
 * 16 byte  type
 * 17 byte  length of the method name
 * 18       method name, then body
 * </pre>
 *
 * <p>After the handshake, a CRC32C of these 18 bytes precedes the method name, so that the
 * receiver never waits for a corrupt length.
 */
@SuppressWarnings("ArrayRecordComponent") // frames are never compared, and a copy would be wasted
record Frame(byte type, long id, String method, byte[] body) {
    static final int HEADER_BYTES = 18;
    static final int MAX_METHOD_BYTES = 255;
    static final byte[] EMPTY = {};

    /** The ID of a request that gets no response. */
    static final long ONE_WAY = 0;

    /** The dialer's first frame, with its {@link PeerHeaders}. The listener accepts with an empty one. */
    static final byte HELLO = 1;

    /** A bit in the ID of the listener's HELLO: it takes part in the {@link KeyExchange}. A dialer requires it. */
    static final long CHECKS_KEY = 2;

    /** A bit in the ID of the dialer's first frame. A listener that has a peer secret too refuses plaintext, and the dialer uses TLS. */
    static final long HAS_SECRET = 4;

    /** Requests the member list in place of a handshake. The body is a {@code MembersRequest}. */
    static final byte MEMBERS = 2;

    static final byte REQUEST = 3;
    static final byte RESPONSE = 4;
    /** A response whose body is a {@code PeerFailure}. */
    static final byte FAILURE = 5;
    /** Reports that the listener is receiving bytes, although it has no response to send. */
    static final byte PROGRESS = 6;
    /** The listener's last frame. The ID is a gRPC status code, and the body its description. */
    static final byte CLOSE = 7;

    static Frame of(byte type, long id, byte[] body) {
        return new Frame(type, id, "", body);
    }

    /** Encodes everything before the body. */
    byte[] head(boolean checked) {
        byte[] name = method.getBytes(US_ASCII);
        if (name.length > MAX_METHOD_BYTES) {
            throw new IllegalArgumentException("method name is too long: " + method);
        }
        int nameOffset = HEADER_BYTES + (checked ? Integer.BYTES : 0);
        ByteBuffer head = ByteBuffer.allocate(nameOffset + name.length);
        head.putInt(0)
                .putInt(body.length)
                .putLong(id)
                .put(type)
                .put((byte) name.length)
                .put(nameOffset, name);
        head.putInt(0, checksum(head.array(), nameOffset, name.length, body));
        if (checked) {
            head.putInt(headerChecksum(head.array()));
        }
        return head.array();
    }

    static int headerChecksum(byte[] head) {
        CRC32C crc = new CRC32C();
        crc.update(head, 0, HEADER_BYTES);
        return (int) crc.getValue();
    }

    static int checksum(byte[] head, int nameOffset, int nameBytes, byte[] body) {
        CRC32C crc = new CRC32C();
        crc.update(head, Integer.BYTES, HEADER_BYTES - Integer.BYTES);
        crc.update(head, nameOffset, nameBytes);
        crc.update(body, 0, body.length);
        return (int) crc.getValue();
    }
}
