package io.metastore.server.internal.services.gateway;

import com.google.protobuf.Message;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.services.gateway.Routes.Route;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.storage.internal.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * One call through the gateway.
 * <p>States: READING until the request is complete (skipped for client-streaming methods), CALLING
 * until the service closes the call, then ENDED. All fields are confined to the connection's event
 * loop, to which gRPC callbacks are dispatched.
 * <p>Both directions have flow control: responses are requested one at a time while the client
 * reads, and requests are forwarded only while the service accepts them.
 */
final class GatewayCall extends ClientCall.Listener<InputStream> {
    /** Reading from the client pauses when this many bytes are buffered for a service that is not ready. */
    private static final int MAX_WAITING_BYTES = 64 << 10;
    /** The base size of a JSON buffer. Twice the message size is added, which its JSON seldom exceeds. */
    private static final int FIRST_BUFFER_BYTES = 256;

    private enum State {
        READING,
        CALLING,
        ENDED
    }

    private final Gateway.Parts parts;
    private final Route route;
    private final CallHeaders headers;
    private final ResponseSink sink;
    private final Executor loop;
    private final JsonValues requests = new JsonValues();
    /** The bytes charged to {@link BodyMemory} for the buffered requests, or for the only one while it is served. */
    private int bodyMemory;

    /** Null once ended. An in-process call references the service's parsed request, and the connection may stay open. */
    private @Nullable ClientCall<byte[], InputStream> call;

    private State state = State.READING;
    private boolean requestsEnded;
    private boolean halfClosed;
    private boolean readingStopped;
    private boolean responseRequested;
    // The response of a unary method. It is set before the event loop learns that the call has closed.
    private volatile ResponseMemory.@Nullable Held heldResponse;
    private volatile boolean applied;
    private volatile Status missingResponse = Status.INTERNAL.withDescription("no answer");

    GatewayCall(Gateway.Parts parts, Route route, CallHeaders headers, ResponseSink sink, Executor loop) {
        this.parts = parts;
        this.route = route;
        this.headers = headers;
        this.sink = sink;
        this.loop = loop;
        this.call = parts.member().newCall(route.method(), headers.options());
    }

    /** Whether the deadline expired before the call started. */
    private boolean isLate() {
        Deadline deadline = headers.options().getDeadline();
        return deadline != null && deadline.isExpired();
    }

    /** Starts accepting the body. A client-streaming method is called immediately. */
    void start() {
        if (route.clientStreams()) {
            if (isLate()) {
                fail(Status.DEADLINE_EXCEEDED);
            } else {
                begin();
            }
        }
    }

    // ---- client input

    /** Receives the next chunk of the body. */
    void body(ByteBuf bytes) {
        if (state == State.ENDED || halfClosed) {
            return;
        }
        if (requests.held() + (long) bytes.readableBytes() > parts.maxBodyBytes()) {
            fail(tooLarge(requests.held() + (long) bytes.readableBytes()));
            return;
        }
        requests.add(bytes);
        if (!parts.bodies().change(bodyMemory, requests.capacity())) {
            fail(Refusal.REQUEST_MEMORY.refuse().status());
            return;
        }
        bodyMemory = requests.capacity();
        if (route.clientStreams()) {
            sendRequests();
        }
    }

    /** Handles the end of the body. */
    void bodyEnd() {
        requestsEnded = true;
        if (state == State.ENDED || halfClosed) {
            return;
        }
        if (route.clientStreams()) {
            sendRequests();
        } else {
            sendOnly(true);
        }
    }

    /** Fails the call because the rest of the body is unreadable. */
    void bodyMalformed() {
        if (state != State.ENDED) {
            fail(Status.INVALID_ARGUMENT.withDescription("malformed chunked encoding"));
        }
    }

    /** Starts a single-request call once its request is complete, even if the body is not. */
    void frameEnd() {
        if (state == State.READING) {
            sendOnly(false);
        }
    }

    /** Cancels the call because the client has disconnected. */
    void cancel() {
        if (state == State.CALLING) {
            call().cancel("the client disconnected", null);
        }
        finish();
    }

    private void finish() {
        state = State.ENDED;
        call = null;
        dropBody();
    }

    private ClientCall<byte[], InputStream> call() {
        return Objects.requireNonNull(call);
    }

    /** Releases the buffered body, because the connection may stay open for a long time. */
    private void dropBody() {
        requests.clear();
        parts.bodies().change(bodyMemory, 0);
        bodyMemory = 0;
    }

    /** Resumes sending responses when the connection becomes writable. */
    void writable() {
        if (state == State.CALLING && responseRequested && sink.isWritable()) {
            responseRequested = false;
            call().request(1);
        }
    }

    private void begin() {
        state = State.CALLING;
        call().start(this, headers.metadata());
        call().request(route.serverStreams() ? 1 : 2); // detects a second response to a unary call
    }

    private void sendOnly(boolean ended) {
        MessageBytes request;
        try {
            JsonValues.Value value = requests.next(ended);
            if (value == null && !ended) {
                return;
            }
            request = value == null ? new MessageBytes(0, 0) : read(value);
        } catch (JsonException malformed) {
            fail(Status.INVALID_ARGUMENT.withDescription(malformed.getMessage()));
            return;
        } catch (MessageReader.TooDeepException tooDeep) {
            fail(EtcdError.TOO_MANY_OPS.status());
            return;
        }
        if (request.size() > parts.maxMessageBytes()) {
            fail(tooLarge(request.size()));
            return;
        }
        if (isLate()) {
            fail(Status.DEADLINE_EXCEEDED);
            return;
        }
        // The service holds the message until the call ends, which for a lock can take hours.
        if (!parts.bodies().change(bodyMemory, (int) request.size())) {
            fail(Refusal.REQUEST_MEMORY.refuse().status());
            return;
        }
        bodyMemory = (int) request.size();
        requests.clear();
        halfClosed = true;
        begin();
        call().sendMessage(request.toArray());
        call().halfClose();
    }

    /** Forwards buffered requests. A malformed request silently closes the request stream (grpc-gateway logs it). */
    private void sendRequests() {
        try {
            while (state == State.CALLING && !halfClosed && call().isReady()) {
                JsonValues.Value value = requests.next(requestsEnded);
                if (value == null) {
                    if (requestsEnded) {
                        halfClose();
                    }
                    break;
                }
                MessageBytes request = read(value);
                if (request.size() > parts.maxMessageBytes()) {
                    fail(tooLarge(request.size()));
                    return;
                }
                call().sendMessage(request.toArray());
            }
        } catch (JsonException | MessageReader.TooDeepException malformed) {
            halfClose();
        }
        if (requests.held() == 0) {
            dropBody();
        }
        boolean stop = !halfClosed && requests.held() > MAX_WAITING_BYTES && !call().isReady();
        if (stop != readingStopped) {
            readingStopped = stop;
            sink.read(!stop);
        }
    }

    private void halfClose() {
        halfClosed = true;
        dropBody();
        call().halfClose();
    }

    private MessageBytes read(JsonValues.Value value) throws JsonException, MessageReader.TooDeepException {
        return MessageReader.read(value, route.request(), parts.maxMessageBytes());
    }

    private Status tooLarge(long bytes) {
        // The memory budget may have lowered the limit for bodies below the limit for messages.
        return Objects.requireNonNull(new RequestSizeLimit(parts.maxMessageBytes(), parts.maxBodyBytes()).check(bytes));
    }

    // ---- service responses

    @Override
    public void onHeaders(Metadata responseHeaders) {
        applied = responseHeaders.containsKey(ResponseBudget.APPLIED);
    }

    @Override
    public void onMessage(InputStream bytes) {
        if (route.serverStreams()) {
            try {
                Message message = ResponseMemory.parse(bytes, route.answer());
                onLoop(() -> sendLine(message));
            } catch (IOException unreadable) {
                throw new UncheckedIOException(unreadable); // gRPC cancels the call
            }
            return;
        }
        try {
            heldResponse = parts.memory().read(bytes, route.answer(), applied);
        } catch (IOException | RuntimeException refused) {
            missingResponse = applied ? EtcdError.TIMEOUT.status() : GrpcErrors.statusOf(refused);
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        onLoop(() -> ended(status));
    }

    @Override
    public void onReady() {
        if (route.clientStreams()) {
            onLoop(this::sendRequests);
        }
    }

    /** Always queues the task on the event loop, so that a stream's responses stay in order. */
    private void onLoop(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException stopped) {
            // The event loops have shut down, which also closed the connection.
        }
    }

    private void sendLine(Message message) {
        if (state != State.CALLING) {
            return;
        }
        ByteBuf line = sink.buffer(sizeHint(message));
        ByteBufUtil.writeAscii(line, "{\"result\":");
        new MessageWriter(line, true).write(message, route.response());
        ByteBufUtil.writeAscii(line, "}\n");
        sink.line(HttpStatus.OK, line, true);
        responseRequested = true;
        writable();
    }

    private void ended(Status status) {
        ResponseMemory.Held unary = heldResponse;
        heldResponse = null; // the connection may stay open for long
        if (unary != null && (state != State.CALLING || !status.isOk())) {
            unary.release().run();
        }
        if (state != State.CALLING) {
            return;
        }
        if (!status.isOk()) {
            fail(status);
            return;
        }
        if (route.serverStreams()) {
            finish();
            sink.end();
        } else if (unary == null) {
            fail(missingResponse);
        } else {
            sendUnary(unary);
        }
    }

    private void sendUnary(ResponseMemory.Held unary) {
        Runnable release = unary.release();
        ByteBuf json = Unpooled.EMPTY_BUFFER;
        try {
            json = sink.buffer(Math.max(sizeHint(unary.message()), (int) unary.bytes()));
            new MessageWriter(json, false).write(unary.message(), route.response());
        } catch (OutOfMemoryError outOfDirectMemory) {
            json.release();
            release.run();
            // Only a large response says whether its call was a write.
            boolean isRead = !applied && unary.message().getSerializedSize() >= ResponseBudget.LEAST_BYTES;
            fail((isRead ? Refusal.RESPONSE_MEMORY.refuse() : EtcdError.TIMEOUT).status());
            return;
        }
        finish();
        sink.whole(HttpStatus.OK, json, true, null).addListener(taken -> release.run());
    }

    private static int sizeHint(Message message) {
        return FIRST_BUFFER_BYTES + 2 * Math.min(message.getSerializedSize(), 512 << 20);
    }

    private void fail(Status status) {
        if (state == State.CALLING) {
            call().cancel("failed in the gateway", null);
        }
        boolean streams = route.serverStreams() && state == State.CALLING;
        finish();
        int httpStatus = HttpStatus.of(status.getCode());
        ByteBuf json = sink.buffer(FIRST_BUFFER_BYTES);
        if (streams) {
            ByteBufUtil.writeAscii(json, "{\"error\":");
            HttpStatus.write(status, json, true);
            ByteBufUtil.writeAscii(json, "}\n");
            sink.line(httpStatus, json, false);
            sink.end();
        } else {
            refuse(status, sink, json);
        }
    }

    /** Sends an error as the whole response. */
    static void refuse(Status status, ResponseSink sink, ByteBuf json) {
        HttpStatus.write(status, json, false);
        sink.whole(
                HttpStatus.of(status.getCode()),
                json,
                false,
                status.getCode() == Status.Code.UNAUTHENTICATED ? HttpStatus.messageOf(status) : null);
    }
}
