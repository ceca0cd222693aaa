package io.metastore.server.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.server.transport.AddressBudget;

/**
 * Limits the memory of requests across all connections, from their first byte until their call
 * closes. gRPC buffers partial messages for any number of calls, and senders may be arbitrarily
 * slow. Requests over the limit are rejected. Thread-safe.
 */
final class RequestBudget extends ServerStreamTracer.Factory {
    /**
     * Smaller requests are not counted.
     */
    private static final int LEAST_BYTES = 4 << 10;

    private final AddressBudget budget;

    RequestBudget(long maxBytes) {
        this.budget = new AddressBudget(maxBytes);
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Call();
    }

    /**
     * The memory reserved by one call. Confined to its connection's event loop.
     */
    private final class Call extends ServerStreamTracer {
        private Attributes connection = Attributes.EMPTY;
        private boolean takesOneRequest;
        private long bytes;

        @Override
        public void serverCallStarted(ServerCallInfo<?, ?> call) {
            connection = call.getAttributes();
            takesOneRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
        }

        /**
         * More bytes of a message have arrived. An exception here closes the call, like gRPC's own
         * size check.
         */
        @Override
        public void inboundWireSize(long more) {
            hold(bytes + more);
        }

        /**
         * The message is complete. Its wire buffers are released as it is parsed.
         */
        @Override
        public void inboundMessageRead(int number, long wireBytes, long plainBytes) {
            hold(0);
        }

        /**
         * The message has been read and, if needed, decompressed. Client-streaming methods hold
         * each request only briefly.
         */
        @Override
        public void inboundUncompressedSize(long more) {
            if (takesOneRequest) {
                hold(bytes + more);
            }
        }

        @Override
        public void streamClosed(Status status) {
            hold(0);
        }

        private void hold(long now) {
            long more = counted(now) - counted(bytes);
            if (more > 0 && !budget.take(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), more)) {
                throw EtcdError.TOO_MANY_REQUESTS.status().asRuntimeException();
            }
            if (more < 0) {
                budget.give(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), -more);
            }
            bytes = now;
        }
    }

    private static long counted(long bytes) {
        return bytes < LEAST_BYTES ? 0 : bytes;
    }
}
