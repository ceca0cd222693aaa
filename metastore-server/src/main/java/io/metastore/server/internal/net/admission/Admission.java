package io.metastore.server.internal.net.admission;

import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** The admission state that the client connections of a member share. Thread-safe. */
public final class Admission {
    private static final int MIN_WINDOW_BYTES = 64 << 10;
    private static final int MAX_WINDOW_BYTES = 1 << 20;

    final MemoryAccount account;
    final AddressShare calls;
    final AddressShare input;
    final MemoryAccount.Share requests;
    final RequestSizeLimit sizeLimit;
    private final Map<StreamKind, AddressShare> streams = new EnumMap<>(StreamKind.class);

    public Admission(MemoryAccount account, RequestSizeLimit sizeLimit) {
        this.account = account;
        this.calls = new AddressShare(account.share(MemoryUse.CALLS));
        this.input = new AddressShare(account.share(MemoryUse.BUFFERED_INPUT));
        this.requests = account.share(MemoryUse.REQUESTS);
        this.sizeLimit = sizeLimit;
        for (StreamKind kind : StreamKind.values()) {
            streams.put(kind, new AddressShare(account.share(kind.use)));
        }
    }

    AddressShare streams(StreamKind kind) {
        return Objects.requireNonNull(streams.get(kind));
    }

    /** The initial HTTP/2 window of a stream: the bytes that a client may send before its request is admitted. */
    public int streamWindowBytes() {
        return Math.clamp(account.capacity() / 2048, MIN_WINDOW_BYTES, MAX_WINDOW_BYTES);
    }

    /** Puts admission control in front of gRPC's frame listener. Call it before the handler reads anything. */
    public void install(Channel channel, Http2ConnectionHandler grpc) {
        CallAdmission.install(this, channel, grpc);
    }
}
