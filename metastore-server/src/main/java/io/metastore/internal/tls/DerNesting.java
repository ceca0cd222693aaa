package io.metastore.internal.tls;

import java.nio.ByteBuffer;

/** Bounds the nesting of ASN.1, which the JDK parses by recursion. It leaves every other error to the real parser. */
final class DerNesting {
    static final int MAX_DEPTH = 32;

    private static final int CONSTRUCTED = 0x20;
    private static final int INDEFINITE = 0x80;

    private DerNesting() {}

    static boolean isTooDeep(byte[] der) {
        return isTooDeep(ByteBuffer.wrap(der), 0);
    }

    /** Skips values up to the buffer's end, or the marker that ends an indefinite length. */
    private static boolean isTooDeep(ByteBuffer in, int depth) {
        while (depth <= MAX_DEPTH && in.remaining() >= 2) {
            int tag = in.get();
            int first = Byte.toUnsignedInt(in.get());
            if (tag == 0 && first == 0) {
                return false;
            }
            ByteBuffer content = first == INDEFINITE ? in : content(in, first);
            if (((tag & CONSTRUCTED) != 0 || first == INDEFINITE) && isTooDeep(content, depth + 1)) {
                return true;
            }
        }
        return depth > MAX_DEPTH;
    }

    private static ByteBuffer content(ByteBuffer in, int first) {
        long length = first < INDEFINITE ? first : 0;
        for (int i = INDEFINITE; i < first && in.hasRemaining(); i++) {
            length = Math.min(length << Byte.SIZE | Byte.toUnsignedInt(in.get()), Integer.MAX_VALUE);
        }
        ByteBuffer content = in.slice(in.position(), (int) Math.min(length, in.remaining()));
        in.position(in.position() + content.remaining());
        return content;
    }
}
