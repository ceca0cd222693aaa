package io.metastore.server.internal.net.admission;

import io.grpc.Status;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.storage.internal.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The inbound bytes of one call. A large message reaches gRPC only after memory is reserved for all of it, going by its
 * length prefix. Until then the stream's window stays closed, so the client waits. Confined to the event loop.
 */
final class CallInput {
    /** Smaller messages need no reservation: the fixed amount of memory reserved for each open call covers them. */
    private static final int MIN_RESERVED_BYTES = 4 << 10;

    /** HTTP/2's default frame size. The reservation of {@link #COPIES} times as much covers a read buffer of 64 KiB. */
    private static final int FULL_FRAME_BYTES = 16 << 10;

    /** A write is held as frames, as a message, as a log entry and in replication. */
    private static final int COPIES = 4;

    /** The compression flag and the length. */
    private static final int PREFIX_BYTES = 5;

    private static final int MAX_DEFLATE_RATIO = 1032;

    /** A connection has to advance by this much to count as making progress. */
    private static final int PROGRESS_BYTES = 512 << 10;

    /** A compressed Lock or Campaign request up to this size is assumed to be small after decompression too. */
    private static final int SHORT_NAME_BYTES = 256;

    /** How long a call holds a message. */
    enum Kind {
        /** Until its response, which has a timeout. */
        UNARY,
        /** Only while parsing it. */
        STREAMING,
        /** Until another call releases a lock. That call must never wait for this one's memory. */
        BLOCKING
    }

    private final CallAdmission connection;
    private final Admission shared;
    private final Http2Stream stream;
    private final Kind kind;

    // The position in the current message.
    private long prefix;
    private int prefixBytes;
    private long missingBytes;

    /** The first bytes of a message that arrives in small frames. gRPC would keep objects for each frame. */
    private @Nullable ByteBuf gathered;

    /** The size of the current message, if it is too small to need a reservation. */
    private long unreservedBytes;

    private long reservedBytes;
    private long bufferedBytes;
    private long retainedBytes;
    private @Nullable CompletableFuture<Void> turn;
    private @Nullable ByteBuf heldBack;
    private @Nullable StallTimer progress;
    private @Nullable StallTimer linkProgress;
    private boolean recountScheduled;
    private boolean ended;
    private boolean closed;

    CallInput(CallAdmission connection, Http2Stream stream, Kind kind) {
        this.connection = connection;
        this.shared = connection.shared;
        this.stream = stream;
        this.kind = kind;
    }

    static boolean isSmallAndUncompressed(ByteBuf request) {
        int bytes = request.readableBytes();
        return bytes > 0 && bytes < MIN_RESERVED_BYTES && request.getByte(request.readerIndex()) == 0;
    }

    boolean isStreaming() {
        return kind == Kind.STREAMING;
    }

    void received(ByteBuf data, boolean endOfStream) throws Http2Exception {
        ended = endOfStream;
        if (heldBack != null) {
            heldBack.writeBytes(data);
        } else {
            forwardAdmitted(data);
        }
        countBuffered();
    }

    private void forwardAdmitted(ByteBuf data) throws Http2Exception {
        boolean insideMessage = missingBytes > data.readableBytes();
        int end = scan(data);
        if (closed) {
            return;
        }
        if (turn == null) {
            forward(data, ended, insideMessage);
        } else {
            int rest = data.writerIndex() - end;
            heldBack = Unpooled.buffer(rest).writeBytes(data, end, rest);
            forward(data.slice(data.readerIndex(), end - data.readerIndex()), false, false);
        }
    }

    /**
     * Copies a small frame to the heap, unless it completes a unary request. gRPC keeps the frame until the service has read
     * it, and a slice would pin the connection's whole read buffer for that time.
     *
     * @param insideMessage whether the data neither begins nor ends a message, so that gRPC can wait for it
     */
    private void forward(ByteBuf data, boolean endOfStream, boolean insideMessage) throws Http2Exception {
        if (gathered == null && (data.readableBytes() >= FULL_FRAME_BYTES || (endOfStream && kind == Kind.UNARY))) {
            connection.forward(stream, data, endOfStream);
            return;
        }
        ByteBuf copy = (gathered == null ? Unpooled.buffer(data.readableBytes()) : gathered).writeBytes(data);
        gathered = insideMessage && !endOfStream && copy.readableBytes() < MIN_RESERVED_BYTES ? copy : null;
        if (gathered == null) {
            try {
                connection.forward(stream, copy, endOfStream);
            } finally {
                copy.release();
            }
        }
    }

    /** Admits the messages that begin in the data. Returns the index of the first byte that has to wait. */
    private int scan(ByteBuf data) throws Http2Exception {
        int at = data.readerIndex();
        while (at < data.writerIndex() && turn == null && !closed) {
            if (missingBytes > 0) {
                int bytes = (int) Math.min(missingBytes, data.writerIndex() - at);
                at += bytes;
                missingBytes -= bytes;
                connection.receivedBytes += reservedBytes > 0 ? bytes : 0;
                if (missingBytes == 0 && kind != Kind.UNARY) {
                    releaseReserved();
                }
            } else {
                if (prefixBytes == 0 && isStreaming()) {
                    connection.streams.renewals.requested(stream.id());
                }
                prefix = (prefix << Byte.SIZE) | data.getUnsignedByte(at++);
                if (++prefixBytes == PREFIX_BYTES) {
                    missingBytes = prefix & 0xffff_ffffL;
                    admit((prefix >>> Integer.SIZE) != 0);
                    prefix = 0;
                    prefixBytes = 0;
                }
            }
        }
        return at;
    }

    private void admit(boolean compressed) throws Http2Exception {
        RequestSizeLimit limit = shared.sizeLimit;
        if (missingBytes > limit.affordableBytes()) {
            connection.abort(stream, Objects.requireNonNull(limit.check(missingBytes)));
            return;
        }
        long bytes = compressed ? missingBytes * MAX_DEFLATE_RATIO : missingBytes;
        if (bytes < MIN_RESERVED_BYTES || (isStreaming() && missingBytes < MIN_RESERVED_BYTES)) {
            unreservedBytes = missingBytes;
            return;
        }
        unreservedBytes = 0;
        // A message over the limit is read only to be rejected with etcd's error.
        long cost = COPIES * Math.min(bytes, Math.min(limit.configuredBytes(), limit.affordableBytes()));
        if (reservedBytes > 0) {
            connection.abort(stream, Status.INTERNAL.withDescription("a unary call takes exactly one request message"));
            return;
        }
        if (kind == Kind.BLOCKING && missingBytes > SHORT_NAME_BYTES) {
            long retained = cost / COPIES;
            if (!connection.streams.share(StreamKind.WAITER).tryAcquire(retained)) {
                connection.abort(stream, connection.overloaded(stream.id(), Refusal.OPEN_STREAMS));
                return;
            }
            retainedBytes += retained;
        }
        CompletableFuture<Void> next = shared.requests.acquire(connection.address, cost);
        if (next.isDone()) {
            reservedBytes = cost;
            openWindow();
        } else {
            turn = next;
            var _ = next.thenRunAsync(() -> resume(cost), connection.context().executor());
        }
    }

    /**
     * Enlarges a unary call's flow-control window, so that the rest of its request arrives in one round trip. A
     * streaming call would keep the larger window permanently.
     */
    private void openWindow() throws Http2Exception {
        if (kind == Kind.UNARY && !ended && missingBytes > shared.streamWindowBytes()) {
            connection.flowControl().incrementWindowSize(stream, (int) missingBytes);
        }
    }

    private void resume(long cost) {
        reservedBytes = cost;
        turn = null;
        ByteBuf data = heldBack;
        if (data == null) { // the stream has closed
            releaseReserved();
            return;
        }
        heldBack = null;
        try {
            openWindow();
            forwardAdmitted(data);
            countBuffered();
            connection.context().channel().flush();
        } catch (Http2Exception error) {
            connection.onError(error);
        } finally {
            data.release();
        }
    }

    /** Charges the bytes that are held back here, or that gRPC buffers because the service is not reading. */
    private void countBuffered() {
        if (closed) {
            return;
        }
        boolean mayHaveRun = ended && heldBack == null;
        int unconsumed = connection.flowControl().unconsumedBytes(stream);
        long bytes = unconsumed < MIN_RESERVED_BYTES ? 0 : unconsumed;
        if (kind != Kind.UNARY && missingBytes > 0) {
            // A long-lived call is charged only its idle size, which has no room for half a message.
            bytes += unreservedBytes;
        }
        if (bytes < bufferedBytes) {
            connection.bufferedInput.release(bufferedBytes - bytes);
        } else if (bytes > bufferedBytes && !connection.bufferedInput.tryAcquire(bytes - bufferedBytes)) {
            if (!mayHaveRun) {
                connection.abort(stream, connection.overloaded(stream.id(), Refusal.REQUEST_MEMORY));
            }
            return;
        }
        bufferedBytes = bytes;
        if (bytes > 0 && heldBack == null && !recountScheduled) {
            // Poll, because gRPC does not report when it consumes buffered bytes.
            recountScheduled = true;
            var _ = connection.context().executor().schedule(this::recount, 1, TimeUnit.SECONDS);
        }
    }

    private void recount() {
        recountScheduled = false;
        countBuffered();
    }

    /** Fails the call if it holds a reservation and its client has stopped sending. */
    void checkProgress() {
        if (reservedBytes == 0 || ended) {
            return;
        }
        if (progress == null || linkProgress == null) {
            linkProgress = new StallTimer();
            progress = new StallTimer();
        }
        boolean slowLink = linkProgress.isStalledAt(connection.receivedBytes / PROGRESS_BYTES);
        if (progress.isStalledAt(missingBytes / MIN_RESERVED_BYTES) || slowLink) {
            shared.requests.refused();
            connection.abort(stream, connection.overloaded(stream.id(), Refusal.STALLED_CLIENT));
        }
    }

    private void releaseReserved() {
        if (reservedBytes > 0) {
            shared.requests.release(reservedBytes);
            reservedBytes = 0;
            progress = null;
        }
    }

    void close() {
        closed = true;
        if (retainedBytes > 0) {
            connection.streams.share(StreamKind.WAITER).release(retainedBytes);
        }
        if (turn != null) {
            turn.cancel(false);
        }
        if (heldBack != null) {
            heldBack.release();
            heldBack = null;
        }
        if (gathered != null) {
            gathered.release();
            gathered = null;
        }
        if (bufferedBytes > 0) {
            connection.bufferedInput.release(bufferedBytes);
        }
        releaseReserved();
    }
}
