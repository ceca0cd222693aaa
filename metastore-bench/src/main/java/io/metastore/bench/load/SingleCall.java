package io.metastore.bench.load;

import io.metastore.bench.client.http2.ByteSink;
import io.metastore.bench.client.http2.MessageEncoder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A call that is made once, on one slot. */
final class SingleCall implements UnaryWorkload, Call {
    private final String path;
    private final MessageEncoder request;
    private final boolean keepsReply;
    private final long leastReplyBytes;
    private boolean made;
    private byte[] reply = {};

    private SingleCall(String path, MessageEncoder request, boolean keepsReply, long leastReplyBytes) {
        this.path = path;
        this.request = request;
        this.keepsReply = keepsReply;
        this.leastReplyBytes = leastReplyBytes;
    }

    /** A unary call whose reply is kept. It may be empty, as some of etcd's are. */
    SingleCall(String path, MessageEncoder request) {
        this(path, request, true, 0);
    }

    /** A call without parameters whose reply, of one message or many, is only measured; a shorter one is an error. */
    static SingleCall discardingReply(String path, long leastReplyBytes) {
        return new SingleCall(path, out -> {}, false, leastReplyBytes);
    }

    /** The message that came back; for the driving thread once the load has ended. */
    ProtoCursor reply() {
        return new ProtoCursor().over(reply, 0, reply.length);
    }

    @Override
    public Call newCall() {
        return this;
    }

    @Override
    public String path() {
        return path;
    }

    @Override
    public boolean next() {
        boolean first = !made;
        made = true;
        return first;
    }

    @Override
    public void encode(ByteSink out) {
        request.encode(out);
    }

    @Override
    public long leastReplyBytes() {
        return leastReplyBytes;
    }

    @Override
    public boolean keepsReply() {
        return keepsReply;
    }

    @Override
    public @Nullable String check(byte[] bytes, int offset, int length) {
        reply = Arrays.copyOfRange(bytes, offset, offset + length);
        return null;
    }
}
