package io.metastore.server.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.server.transport.AddressBudget;

/**
 * Memory for requests, from their first bytes until their calls have ended, of all connections together: gRPC takes in what is
 * sent of a message, of any number of calls, and whoever sends it may take his time. What does not fit is refused. Any thread.
 */
final class RequestBudget extends ServerStreamTracer.Factory {
    /** What is smaller is not counted. */
    private static final int LEAST_BYTES = 4 << 10;

    private final AddressBudget budget;

    RequestBudget(long maxBytes) {
        this.budget = new AddressBudget(maxBytes);
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new Call();
    }

    /** What one call holds. Confined to its connection's event loop. */
    private final class Call extends ServerStreamTracer {
        private Attributes connection = Attributes.EMPTY;
        private boolean takesOneRequest;
        private long bytes;

        @Override
        public void serverCallStarted(ServerCallInfo<?, ?> call) {
            connection = call.getAttributes();
            takesOneRequest = call.getMethodDescriptor().getType().clientSendsOneMessage();
        }

        /** More of a message has come. What is thrown here ends the call, as where gRPC finds a message too large. */
        @Override
        public void inboundWireSize(long more) {
            hold(bytes + more);
        }

        /** A message is whole: what came of it is let go of as it is read. */
        @Override
        public void inboundMessageRead(int number, long wireBytes, long plainBytes) {
            hold(0);
        }

        /** It is read, and perhaps unpacked. A method that takes many requests is soon done with each. */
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
