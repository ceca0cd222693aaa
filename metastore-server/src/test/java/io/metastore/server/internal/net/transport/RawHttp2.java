package io.metastore.server.internal.net.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersDecoder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/** An HTTP/2 client that exposes frames and acknowledges nothing. Payloads are strings of one character per byte. */
public final class RawHttp2 implements AutoCloseable {
    record Frame(byte type, int stream, String payload) {}

    private final Socket socket;
    private final DataInputStream input;
    private final List<Frame> frames = new ArrayList<>();
    private final Http2HeadersDecoder headers = new DefaultHttp2HeadersDecoder();
    private int lastStream = -1;

    public RawHttp2(URI url) throws IOException, GeneralSecurityException {
        socket = url.getScheme().equals("https")
                ? trustingContext().getSocketFactory().createSocket(url.getHost(), url.getPort())
                : new Socket(url.getHost(), url.getPort());
        socket.setSoTimeout(40_000);
        socket.setTcpNoDelay(true);
        input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(ISO_8859_1));
        send(Http2FrameTypes.SETTINGS, 0, 0, "");
    }

    static SSLContext trustingContext() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        return context;
    }

    void send(byte type, int flags, int stream, String payload) throws IOException {
        ByteBuffer frame = ByteBuffer.allocate(9 + payload.length());
        frame.putInt((payload.length() << 8) | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload.getBytes(ISO_8859_1));
        socket.getOutputStream().write(frame.array());
    }

    /** Returns the stream ID. Like HAProxy's health check, the request has no authority. */
    int get(String path) throws IOException {
        return open(Http2Flags.END_STREAM, field(":method", "GET") + field(":path", path));
    }

    public int post(String path, String contentType, String body) throws IOException {
        int stream = startPost(path, contentType);
        send(Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream, body);
        return stream;
    }

    int startPost(String path, String contentType) throws IOException {
        return open(
                0,
                field(":method", "POST")
                        + field(":path", path)
                        + field("content-type", contentType)
                        + field("te", "trailers"));
    }

    int startGrpcFromPage(String path, String origin) throws IOException {
        return open(
                0,
                field(":method", "POST")
                        + field(":path", path)
                        + field("content-type", "application/grpc")
                        + field("origin", origin));
    }

    /** Ends a request with trailers that look like the headers of another call. */
    void repeatHeaders(int stream, String path) throws IOException {
        String fields = field(":method", "POST") + field(":path", path) + field("content-type", "application/grpc");
        send(Http2FrameTypes.HEADERS, Http2Flags.END_STREAM | Http2Flags.END_HEADERS, stream, fields);
    }

    private int open(int flags, String fields) throws IOException {
        lastStream += 2;
        send(Http2FrameTypes.HEADERS, flags | Http2Flags.END_HEADERS, lastStream, field(":scheme", "https") + fields);
        return lastStream;
    }

    private static String field(String name, String value) {
        return "\0" + (char) name.length() + name + (char) value.length() + value;
    }

    private Frame read() throws IOException {
        int lengthAndType = input.readInt();
        input.skipNBytes(1);
        int stream = input.readInt();
        Frame frame =
                new Frame((byte) lengthAndType, stream, new String(input.readNBytes(lengthAndType >>> 8), ISO_8859_1));
        frames.add(frame);
        return frame;
    }

    /** Waits for a frame of this type on the stream, and skips all other frames. */
    String await(byte type, int stream) throws IOException {
        while (true) {
            Frame frame = read();
            if (frame.type == type && frame.stream == stream) {
                return frame.payload;
            }
        }
    }

    /**
     * Sends the requests in one frame and describes the response: the fields of each header block, and the number of messages
     * in each DATA frame. Returns after the trailers, or after this many messages. The messages must be small.
     */
    public List<String> call(String method, int maxMessages, List<? extends MessageLite> requests)
            throws IOException, Http2Exception {
        int stream = open(
                0,
                field(":method", "POST")
                        + field(":path", method)
                        + field(":authority", "test")
                        + field("content-type", "application/grpc")
                        + field("te", "trailers"));
        ByteBuf body = Unpooled.buffer();
        requests.forEach(request ->
                body.writeByte(0).writeInt(request.getSerializedSize()).writeBytes(request.toByteArray()));
        send(Http2FrameTypes.DATA, requests.size() == 1 ? Http2Flags.END_STREAM : 0, stream, body.toString(ISO_8859_1));
        List<String> seen = new ArrayList<>();
        for (int messages = 0; messages < maxMessages; ) {
            Frame frame = read();
            ByteBuf payload = Unpooled.copiedBuffer(frame.payload, ISO_8859_1);
            if (frame.type == Http2FrameTypes.HEADERS) {
                Http2Headers block = headers.decodeHeaders(frame.stream, payload);
                seen.add("HEADERS");
                block.forEach(field -> seen.add(field.getKey() + ": " + field.getValue()));
                if (block.contains("grpc-status")) {
                    break;
                }
            } else if (frame.type == Http2FrameTypes.DATA) {
                int before = messages;
                for (; payload.isReadable(); messages++) {
                    payload.skipBytes(payload.skipBytes(1).readInt());
                }
                seen.add("DATA " + (messages - before));
            }
        }
        return seen;
    }

    /** Returns false if the server closes the connection instead of acknowledging the ping. */
    boolean ping() throws IOException {
        try {
            send(Http2FrameTypes.PING, 0, 0, "12345678");
            String echo;
            do {
                echo = await(Http2FrameTypes.PING, 0);
            } while (!echo.equals("12345678"));
            return true;
        } catch (EOFException | SocketException | SSLException closed) {
            return false;
        }
    }

    List<Frame> received() {
        return frames;
    }

    /** Returns all frames of the connection. */
    List<Frame> readUntilClosed() throws IOException {
        try {
            while (true) {
                read();
            }
        } catch (EOFException | SocketException | SSLException closed) {
            return frames;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
