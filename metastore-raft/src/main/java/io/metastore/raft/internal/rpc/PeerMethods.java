package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.rpc.RpcRequests;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.metastore.raft.internal.workaround.JraftInternals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The calls that members make: request and answer, by name. */
public final class PeerMethods {

    /** A part of a file of a snapshot. */
    public static final String GET_FILE = "GetFile";

    public static final String INSTALL_SNAPSHOT = "InstallSnapshot";

    private static final int CRC_BYTES = Integer.BYTES;

    /** More entries than fit this take longer, and whoever makes so many does not wait for each. */
    private static final int SHORT_BYTES = 4 << 10;

    /** A Raft RPC. The responses of a {@code sealed} one end with a checksum, because they are written to disk unchanged. */
    public record Method(String name, Parser<? extends Message> request, Message response, boolean sealed) {

        Message parseRequest(byte[] body) throws InvalidProtocolBufferException {
            return request.parseFrom(body);
        }

        /**
         * An answer that is an error lacks what an answer must have.
         *
         * @throws InvalidProtocolBufferException also where the checksum of a sealed answer is wrong
         */
        Message parseResponse(byte[] body) throws InvalidProtocolBufferException {
            return response.getParserForType().parsePartialFrom(body, 0, sealed ? unsealed(body) : body.length);
        }

        /** What goes to the caller. */
        public byte[] bytesOf(Message answer) {
            Message whole = answerOf(answer);
            int length = whole.getSerializedSize();
            byte[] bytes = new byte[length + (sealed ? CRC_BYTES : 0)];
            try {
                whole.writeTo(CodedOutputStream.newInstance(bytes, 0, length));
            } catch (IOException e) {
                throw new UncheckedIOException(e); // an array of the right size
            }
            if (sealed) {
                ByteBuffer.wrap(bytes).putInt(length, crc(bytes, length));
            }
            return bytes;
        }

        private static int unsealed(byte[] body) throws InvalidProtocolBufferException {
            int length = body.length - CRC_BYTES;
            if (length < 0 || ByteBuffer.wrap(body).getInt(length) != crc(body, length)) {
                throw new InvalidProtocolBufferException("the checksum of what another member sent is wrong");
            }
            return length;
        }

        private static int crc(byte[] bytes, int length) {
            CRC32C crc = new CRC32C();
            crc.update(bytes, 0, length);
            return (int) crc.getValue();
        }

        /** jraft says by the class of an answer that it is an error; bytes have no class, so it goes into the field for it. */
        private Message answerOf(Message answer) {
            if (!(answer instanceof RpcRequests.ErrorResponse) || response instanceof RpcRequests.ErrorResponse) {
                return answer;
            }
            return response.newBuilderForType()
                    .setField(response.getDescriptorForType().findFieldByName("errorResponse"), answer)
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
            throw new IllegalArgumentException("members do not call each other with " + request.getClass());
        }
        return method;
    }

    /**
     * Whether raft is soon done with a call of this size, and with an answer that says yes: a heartbeat, or few entries for a
     * member that then has all that is agreed on. For one that is behind, the disk may have to be read.
     */
    static boolean isShort(Message request, int bytes) {
        return request instanceof RpcRequests.AppendEntriesRequest append
                && bytes <= SHORT_BYTES
                && append.getPrevLogIndex() + append.getEntriesCount() >= append.getCommittedIndex();
    }

    /**
     * Whether a call carries entries, looks which ones the other has, or makes it lead, which it should do with all that it was
     * sent. A heartbeat does none of that, and may overtake entries: it refers to none that is under way.
     */
    static boolean goesWithEntries(Message request) {
        return request instanceof RpcRequests.AppendEntriesRequest append
                ? !JraftInternals.isHeartbeat(append)
                : request instanceof RpcRequests.TimeoutNowRequest;
    }

    static @Nullable Method named(String name) {
        for (Method method : BY_REQUEST.values()) {
            if (method.name().equals(name)) {
                return method;
            }
        }
        return null;
    }
}
