package io.metastore.server.internal.net.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.peer.PeerAnswer;
import io.metastore.api.peer.PeerCall;
import io.metastore.api.peer.PeerFailure;
import io.metastore.api.peer.PeerGrpc;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The listening side of the gRPC peer protocol. */
final class GrpcInbound extends ServerCall.Listener<PeerCall> implements InboundStream.Wire {
    private final ServerCall<PeerCall, PeerAnswer> call;
    private final PeerListener listener;
    private @Nullable InboundStream stream;
    /** Written under this object's lock, which also serializes sends, as gRPC requires. */
    private volatile boolean closed;

    private GrpcInbound(ServerCall<PeerCall, PeerAnswer> call, PeerListener listener) {
        this.call = call;
        this.listener = listener;
    }

    static ServerServiceDefinition service(PeerListener listener) {
        return ServerServiceDefinition.builder(PeerGrpc.getServiceDescriptor())
                .addMethod(PeerGrpc.getConnectMethod(), (call, headers) -> {
                    GrpcInbound inbound = new GrpcInbound(call, listener);
                    if (lacksSecret(listener, call)) {
                        inbound.close(Handshake.NEEDS_SECRET);
                    } else {
                        inbound.stream = listener.admit(PeerHeaders.read(headers), isVerified(call), inbound);
                    }
                    return inbound;
                })
                .addMethod(PeerGrpc.getMembersMethod(), (call, headers) -> members(listener, call, headers))
                .build();
    }

    private static ServerCall.Listener<MembersRequest> members(
            PeerListener listener, ServerCall<MembersRequest, MembersResponse> call, Metadata headers) {
        if (lacksSecret(listener, call)) {
            call.close(Handshake.NEEDS_SECRET, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        boolean verified = isVerified(call);
        return ServerCalls.<MembersRequest, MembersResponse>asyncUnaryCall((request, response) -> {
                    var _ = listener.members(request, verified).thenAccept(members -> {
                        response.onNext(members);
                        response.onCompleted();
                    });
                })
                .startCall(call, headers);
    }

    private static boolean lacksSecret(PeerListener listener, ServerCall<?, ?> call) {
        return listener.demandsSecret(
                isVerified(call), false, call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    }

    private static boolean isVerified(ServerCall<?, ?> call) {
        return Boolean.TRUE.equals(call.getAttributes().get(PeerNegotiation.VERIFIED));
    }

    static int crc32c(byte[] body) {
        CRC32C crc = new CRC32C();
        crc.update(body, 0, body.length);
        return (int) crc.getValue();
    }

    @Override
    public synchronized void accept() {
        if (!closed) {
            Metadata headers = new Metadata();
            headers.put(PeerHeaders.KEY_PROOF, "checked");
            call.sendHeaders(headers);
            call.request(1);
        }
    }

    @Override
    public void onMessage(PeerCall message) {
        if (stream == null || closed) {
            return;
        }
        byte[] body = message.getBody().toByteArray();
        if (message.getBodyCrc32C() != crc32c(body)) {
            stream.reject(Status.DATA_LOSS.withDescription("checksum mismatch in a peer message"));
            return;
        }
        stream.request(message.getId(), message.getMethod(), body);
        call.request(1);
    }

    @Override
    public void answer(long id, byte[] body, boolean mayWait) {
        send(PeerAnswer.newBuilder().setId(id).setBody(UnsafeByteOperations.unsafeWrap(body)));
    }

    @Override
    public void fail(long id, PeerFailure failure) {
        send(PeerAnswer.newBuilder().setId(id).setFailure(failure));
    }

    private synchronized void send(PeerAnswer.Builder answer) {
        if (!closed) {
            call.sendMessage(answer.build());
        }
    }

    @Override
    public void close(Status status) {
        synchronized (this) {
            if (!closed) {
                closed = true;
                call.close(status, new Metadata());
            }
        }
        listener.closed(this);
    }

    @Override
    public void onHalfClose() {
        close(Status.OK);
    }

    @Override
    public void onCancel() {
        synchronized (this) {
            closed = true;
        }
        listener.closed(this);
    }
}
