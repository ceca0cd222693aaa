package io.metastore.bench.load;

import io.metastore.bench.client.http2.ByteSink;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Deletes all keys of a range, a page at a time: millions at once would outlast a request's time. For one slot. */
final class DeleteLoad implements UnaryWorkload, Call {
    private static final int KEY = 1;
    private static final int RANGE_END = 2;
    private static final int LIMIT = 3;
    private static final int KEYS_ONLY = 8;
    private static final int REPLY_KVS = 2;

    private enum Step {
        LIST,
        DELETE,
        END
    }

    private final byte[] end;
    private final int pageKeys;
    private byte[] pageStart;
    private byte[] pageEnd;
    private Step step = Step.LIST;
    private Step following = Step.LIST;

    DeleteLoad(byte[] start, byte[] end, int pageKeys) {
        this.pageStart = start;
        this.pageEnd = start;
        this.end = end;
        this.pageKeys = pageKeys;
    }

    @Override
    public Call newCall() {
        return this;
    }

    @Override
    public String path() {
        return step == Step.LIST ? GetLoad.PATH : "/etcdserverpb.KV/DeleteRange";
    }

    @Override
    public boolean next() {
        step = following;
        following = Step.END; // unless a reply leads on
        return step != Step.END;
    }

    @Override
    public void encode(ByteSink out) {
        out.bytesField(KEY, pageStart);
        if (step == Step.LIST) {
            out.bytesField(RANGE_END, end);
            out.varintField(LIMIT, pageKeys);
            out.varintField(KEYS_ONLY, 1);
        } else {
            out.bytesField(RANGE_END, pageEnd);
        }
    }

    @Override
    public boolean keepsReply() {
        return true;
    }

    @Override
    public @Nullable String check(byte[] bytes, int offset, int length) {
        if (step == Step.DELETE) {
            pageStart = pageEnd;
            following = Step.LIST;
            return null;
        }
        ProtoCursor reply = new ProtoCursor().over(bytes, offset, length);
        ProtoCursor last = new ProtoCursor();
        while (reply.next(REPLY_KVS)) {
            last.into(reply);
        }
        if (last.next(KEY)) {
            byte[] key = Arrays.copyOfRange(bytes, last.start(), last.start() + last.length());
            pageEnd = Arrays.copyOf(key, key.length + 1);
            following = Step.DELETE;
        }
        return null;
    }
}
