package io.metastore.bench.client.http2;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Headers;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the header blocks of one connection. Servers repeat the same headers and trailers, so a block that does not
 * modify the HPACK table is cached until the table changes.
 */
final class ResponseHeaders {
    /** The relevant fields of a block. A missing status is -1. */
    record Block(int httpStatus, int grpcStatus, String message) {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record CachedBlock(byte[] bytes, Block decodedBlock) {}

    private static final int CACHED_BLOCKS = 4;
    private static final int MAX_CACHED_BYTES = 256;

    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false, 256 * 1024);
    private final List<CachedBlock> seen = new ArrayList<>(CACHED_BLOCKS);

    Block decode(byte[] bytes, int offset, int length) {
        for (int i = 0; i < seen.size(); i++) {
            CachedBlock before = seen.get(i);
            if (Arrays.equals(before.bytes, 0, before.bytes.length, bytes, offset, offset + length)) {
                return before.decodedBlock;
            }
        }
        boolean tableChanges = changesTable(bytes, offset, length);
        Block block = decodeFully(bytes, offset, length);
        if (tableChanges) {
            seen.clear();
        } else if (length <= MAX_CACHED_BYTES && seen.size() < CACHED_BLOCKS) {
            seen.add(new CachedBlock(Arrays.copyOfRange(bytes, offset, offset + length), block));
        }
        return block;
    }

    private Block decodeFully(byte[] bytes, int offset, int length) {
        Http2Headers headers;
        try {
            headers = decoder.decodeHeaders(0, Unpooled.wrappedBuffer(bytes, offset, length));
        } catch (io.netty.handler.codec.http2.Http2Exception e) {
            throw new Http2Exception("undecodable header block: " + e.getMessage());
        }
        return new Block(
                number(headers.get(":status")), number(headers.get("grpc-status")), text(headers.get("grpc-message")));
    }

    /** Returns true if the block modifies the table or cannot be parsed. */
    static boolean changesTable(byte[] bytes, int offset, int length) {
        int end = offset + length;
        int at = offset;
        while (at >= 0 && at < end) {
            int first = bytes[at] & 0xff;
            if (first >= 0x80) {
                at = skipInteger(bytes, at, end, 7);
            } else if (first >= 0x20) {
                return true;
            } else {
                boolean newName = (first & 0x0f) == 0;
                at = skipInteger(bytes, at, end, 4);
                at = newName ? skipString(bytes, at, end) : at;
                at = skipString(bytes, at, end);
            }
        }
        return at != end;
    }

    private static int skipString(byte[] bytes, int at, int end) {
        if (at < 0 || at >= end) {
            return -1;
        }
        int length = bytes[at] & 0x7f;
        int next = at + 1;
        if (length == 0x7f) {
            for (int shift = 0; ; shift += 7) {
                if (next >= end || shift > 21) {
                    return -1;
                }
                int more = bytes[next++] & 0xff;
                length += (more & 0x7f) << shift;
                if (more < 0x80) {
                    break;
                }
            }
        }
        return length <= end - next ? next + length : -1;
    }

    private static int skipInteger(byte[] bytes, int at, int end, int prefixBits) {
        int limit = (1 << prefixBits) - 1;
        int next = at + 1;
        if ((bytes[at] & limit) < limit) {
            return next;
        }
        while (next < end) {
            if ((bytes[next++] & 0x80) == 0) {
                return next;
            }
        }
        return -1;
    }

    private static int number(@Nullable CharSequence text) {
        if (text == null) {
            return -1;
        }
        try {
            return Integer.parseInt(text, 0, text.length(), 10);
        } catch (NumberFormatException e) {
            throw new Http2Exception("not a status: " + text);
        }
    }

    /** Undoes the percent encoding of a grpc-message. */
    private static String text(@Nullable CharSequence encoded) {
        if (encoded == null) {
            return "";
        }
        try {
            return URLDecoder.decode(encoded.toString().replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            return encoded.toString(); // gRPC allows this for a message that cannot be decoded
        }
    }
}
