package io.metastore.server.audit;

import com.google.protobuf.ByteString;
import java.util.List;

/** The lines of {@link AlikeGets}, one after the other, each as {@link AuditLine} would write it alone. One thread at a time. */
final class GetLines {
    /** Room for what stands between a key and the head or the end of its line. */
    private static final int AROUND_KEY_BYTES = 32;

    private final List<ByteString> keys;
    private final LineBuffer beforeKey;
    private final LineBuffer afterKey;
    /** All keys in a row: the processor fetches them side by side then, and one look tells whether any has something to escape. */
    private final LineBuffer row;

    private final boolean plain;
    private int next;
    private int nextInRow;

    /**
     * @param head what each line has before it tells what was asked
     * @param keys at least one; none that must be cut
     * @param end what each has behind that
     */
    GetLines(LineBuffer head, List<ByteString> keys, LineBuffer end) {
        this.keys = keys;
        row = new LineBuffer(keys.size() * keys.get(0).size());
        for (ByteString key : keys) {
            row.raw(key);
        }
        plain = row.isPlain();
        String quote = plain ? "\"" : "";
        beforeKey = new LineBuffer(head.size() + AROUND_KEY_BYTES);
        beforeKey.raw(head).raw(RequestDetail.BEFORE_FIRST_KEY).raw(quote);
        afterKey = new LineBuffer(AROUND_KEY_BYTES + end.size());
        afterKey.raw(quote).raw("}]").raw(end);
    }

    boolean hasNext() {
        return next < keys.size();
    }

    void writeNext(LineBuffer line) {
        ByteString key = keys.get(next++);
        line.raw(beforeKey);
        if (plain) {
            int from = nextInRow;
            nextInRow += key.size();
            line.raw(row, from, nextInRow);
        } else {
            line.key(key, key.size());
        }
        line.raw(afterKey);
    }
}
