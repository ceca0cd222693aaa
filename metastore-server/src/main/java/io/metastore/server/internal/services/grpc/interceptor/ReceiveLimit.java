package io.metastore.server.internal.services.grpc.interceptor;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.services.grpc.wire.Request;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Applies {@link CallChecks#checkMessage} to services that use generated stubs. */
public final class ReceiveLimit implements ServerInterceptor {
    /** The objects of a list of valid URLs take at most this many times their bytes, which the transport has reserved. */
    private static final int MAX_GROWTH = 6;

    private static final Status TOO_MANY_VALUES =
            Status.INVALID_ARGUMENT.withDescription("metastore: request has too many values for its size");

    private final CallChecks checks;

    public ReceiveLimit(CallChecks checks) {
        this.checks = checks;
    }

    /**
     * A placeholder for an unparsable request. The code that forwards requests treats them as plain
     * objects.
     */
    private record Unreadable(Status why) {}

    private record Reader<Q>(
            MethodDescriptor.Marshaller<Q> messages,
            MethodDescriptor.Marshaller<Request<MessageLite>> requests,
            RequestSizeLimit sizeLimit)
            implements MethodDescriptor.Marshaller<Q> {
        @Override
        public InputStream stream(Q request) {
            return messages.stream(request);
        }

        @Override
        @SuppressWarnings("unchecked") // the interceptor rejects every Unreadable
        public Q parse(InputStream stream) {
            Request<MessageLite> request = admitted(requests.parse(stream));
            MessageLite message = request.message();
            return (Q) (message == null ? new Unreadable(request.why()) : message);
        }

        private Request<MessageLite> admitted(Request<MessageLite> request) {
            Status tooLarge = sizeLimit.check(request.bytes());
            if (tooLarge != null) {
                return request.refused(tooLarge);
            }
            return request.heapBytes() > (1L + MAX_GROWTH) * request.bytes()
                    ? request.refused(TOO_MANY_VALUES)
                    : request.parsed();
        }
    }

    /**
     * Wraps a service so that unparsable requests reach this interceptor, which the service must
     * have. gRPC would otherwise fail each such call with an unhelpful status and log a stack
     * trace.
     */
    public static ServerServiceDefinition takingAll(ServerServiceDefinition service, RequestSizeLimit sizeLimit) {
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            methods.add(takingAll(method, sizeLimit));
        }
        ServiceDescriptor known = service.getServiceDescriptor();
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(known.getName()).setSchemaDescriptor(known.getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(method -> definition.addMethod(method));
        return definition.build();
    }

    private static <Q, R> ServerMethodDefinition<Q, R> takingAll(
            ServerMethodDefinition<Q, R> method, RequestSizeLimit sizeLimit) {
        MethodDescriptor<Q, R> known = method.getMethodDescriptor();
        var messages = (MethodDescriptor.PrototypeMarshaller<Q>) known.getRequestMarshaller();
        MessageLite prototype = (MessageLite) Objects.requireNonNull(messages.getMessagePrototype());
        Reader<Q> reader = new Reader<>(messages, Request.marshaller(known.getType(), prototype, false), sizeLimit);
        MethodDescriptor<Q, R> descriptor =
                known.toBuilder(reader, known.getResponseMarshaller()).build();
        return ServerMethodDefinition.create(descriptor, method.getServerCallHandler());
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private boolean refused;

            @Override
            public void onMessage(Q message) {
                Status rejection = checks.checkMessage(
                        message instanceof MessageLite parsed
                                ? new Request<>(parsed, null, parsed.getSerializedSize())
                                : new Request<>(null, ((Unreadable) message).why(), 0));
                if (rejection != null) {
                    refuse(rejection);
                }
                if (!refused) {
                    super.onMessage(message);
                }
            }

            private void refuse(Status why) {
                if (!refused) {
                    refused = true;
                    call.close(why, new Metadata());
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }
        };
    }
}
