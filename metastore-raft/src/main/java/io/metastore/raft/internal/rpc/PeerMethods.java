package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.rpc.RpcRequests;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.metastore.raft.internal.workaround.JraftInternals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The Raft RPCs by name, with their request and response types. */
public final class PeerMethods {

    /** Fetches one chunk of a snapshot file. */
    public static final String GET_FILE = "GetFile";

    public static final String INSTALL_SNAPSHOT = "InstallSnapshot";

    private static final int CRC_BYTES = Integer.BYTES;

    /** Larger batches take longer, and their clients do not wait for each write. */
    private static final int SHORT_BYTES = 64 << 10;

    /** A Raft RPC. The responses of a {@code sealed} one end with a checksum, because they are written to disk unchanged. */
    public record Method(String name, Parser<? extends Message> request, Message response, boolean sealed) {

        Message parseRequest(byte[] body) throws InvalidProtocolBufferException {
            CodedInputStream input = UnsafeByteOperations.unsafeWrap(body).newCodedInput();
            input.enableAliasing(true); // saves a copy of the entries
            return request.parseFrom(input);
        }

        /**
         * Parses a response. Error responses lack required fields.
         *
         * @throws InvalidProtocolBufferException also where the checksum of a sealed response is wrong
         */
        Message parseResponse(byte[] body) throws InvalidProtocolBufferException {
            if (!sealed) {
                return response.getParserForType().parsePartialFrom(body);
            }
            CodedInputStream input =
                    UnsafeByteOperations.unsafeWrap(body, 0, unsealed(body)).newCodedInput();
            input.enableAliasing(true); // saves a copy of the chunk
            return response.getParserForType().parsePartialFrom(input);
        }

        /** Serializes a response. */
        public byte[] bytesOf(Message reply) {
            Message complete = responseOf(reply);
            int length = complete.getSerializedSize();
            byte[] bytes = new byte[length + (sealed ? CRC_BYTES : 0)];
            try {
                complete.writeTo(CodedOutputStream.newInstance(bytes, 0, length));
            } catch (IOException e) {
                throw new UncheckedIOException(e); // cannot happen: the array has the right size
            }
            if (sealed) {
                ByteBuffer.wrap(bytes).putInt(length, crc(bytes, length));
            }
            return bytes;
        }

        private static int unsealed(byte[] body) throws InvalidProtocolBufferException {
            int length = body.length - CRC_BYTES;
            if (length < 0 || ByteBuffer.wrap(body).getInt(length) != crc(body, length)) {
                throw new InvalidProtocolBufferException("checksum mismatch in a peer's response");
            }
            return length;
        }

        private static int crc(byte[] bytes, int length) {
            CRC32C crc = new CRC32C();
            crc.update(bytes, 0, length);
            return (int) crc.getValue();
        }

        /**
         * jraft identifies an error by its class, which serialization loses, so it goes into the response's error
         * field.
         */
        private Message responseOf(Message reply) {
            if (!(reply instanceof RpcRequests.ErrorResponse) || response instanceof RpcRequests.ErrorResponse) {
                return reply;
            }
            return response.newBuilderForType()
                    .setField(response.getDescriptorForType().findFieldByName("errorResponse"), reply)
                    .buildPartial();
        }
    }

    private static final Map<Class<? extends Message>, Method> BY_REQUEST = Map.of(
            RpcRequests.AppendEntriesRequest.class,
            method(
                    "AppendEntries",
                    RpcRequests.AppendEntriesRequest.getDefaultInstance(),
                    RpcRequests.AppendEntriesResponse.getDefaultInstance()),
            RpcRequests.RequestVoteRequest.class,
            method(
                    "RequestVote",
                    RpcRequests.RequestVoteRequest.getDefaultInstance(),
                    RpcRequests.RequestVoteResponse.getDefaultInstance()),
            RpcRequests.ReadIndexRequest.class,
            method(
                    "ReadIndex",
                    RpcRequests.ReadIndexRequest.getDefaultInstance(),
                    RpcRequests.ReadIndexResponse.getDefaultInstance()),
            RpcRequests.TimeoutNowRequest.class,
            method(
                    "TimeoutNow",
                    RpcRequests.TimeoutNowRequest.getDefaultInstance(),
                    RpcRequests.TimeoutNowResponse.getDefaultInstance()),
            RpcRequests.InstallSnapshotRequest.class,
            method(
                    INSTALL_SNAPSHOT,
                    RpcRequests.InstallSnapshotRequest.getDefaultInstance(),
                    RpcRequests.InstallSnapshotResponse.getDefaultInstance()),
            RpcRequests.GetFileRequest.class,
            sealed(method(
                    GET_FILE,
                    RpcRequests.GetFileRequest.getDefaultInstance(),
                    RpcRequests.GetFileResponse.getDefaultInstance())),
            RpcRequests.PingRequest.class,
            method(
                    "Ping",
                    RpcRequests.PingRequest.getDefaultInstance(),
                    RpcRequests.ErrorResponse.getDefaultInstance()));

    private static final Map<String, Method> BY_NAME =
            BY_REQUEST.values().stream().collect(Collectors.toMap(Method::name, method -> method));

    private PeerMethods() {}

    private static Method method(String name, Message request, Message response) {
        return new Method(name, request.getParserForType(), response, false);
    }

    private static Method sealed(Method method) {
        return new Method(method.name(), method.request(), method.response(), true);
    }

    public static Method of(Object request) {
        Method method = BY_REQUEST.get(request.getClass());
        if (method == null) {
            throw new IllegalArgumentException("unsupported Raft request type " + request.getClass());
        }
        return method;
    }

    /**
     * Whether jraft handles this request and its successful response quickly: a read, a heartbeat, or a small batch
     * that brings a follower up to the commit index. A lagging follower can require disk reads.
     */
    static boolean isShort(Message request, int bytes) {
        if (request instanceof RpcRequests.ReadIndexRequest) {
            return true;
        }
        return request instanceof RpcRequests.AppendEntriesRequest append
                && bytes <= SHORT_BYTES
                && append.getPrevLogIndex() + append.getEntriesCount() >= append.getCommittedIndex();
    }

    /**
     * Whether a request must stay in log order: entries, probes, and TimeoutNow, which should follow all entries sent.
     * Heartbeats never refer to in-flight entries and may overtake them.
     */
    static boolean isOrderedWithEntries(Message request) {
        return request instanceof RpcRequests.AppendEntriesRequest append
                ? !JraftInternals.isHeartbeat(append)
                : request instanceof RpcRequests.TimeoutNowRequest;
    }

    static @Nullable Method named(String name) {
        return BY_NAME.get(name);
    }
}
