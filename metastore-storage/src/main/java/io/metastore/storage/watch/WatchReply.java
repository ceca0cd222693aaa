package io.metastore.storage.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.metastore.storage.mvcc.ResponseBody;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A watch response without its header. The sender prepends the {@code header} field with {@link
 * #headerRevision()}. The event bytes are shared.
 */
public final class WatchReply implements ResponseBody {
    /**
     * The watch ID of rejected creates and of stream-wide progress responses.
     */
    public static final long NO_WATCH_ID = -1;

    private static final int WATCH_ID_TAG = 2 << 3;
    private static final int CREATED_TAG = 3 << 3;
    private static final int CANCELED_TAG = 4 << 3;
    private static final int COMPACT_REVISION_TAG = 5 << 3;
    private static final int CANCEL_REASON_TAG = (6 << 3) | 2;
    private static final int FRAGMENT_TAG = 7 << 3;
    private static final int FLAG_FIELD_BYTES = 2;

    private final long headerRevision;
    private final long watchId;
    private final boolean created;
    private final boolean canceled;
    private final long compactRevision;
    private final @Nullable ByteString cancelReason;
    private final boolean fragment;
    private final @Nullable EventBlock block;
    private final int firstEvent;
    private final int endEvent;
    private final @Nullable Watcher watcher;

    private WatchReply(
            long headerRevision,
            long watchId,
            boolean created,
            boolean canceled,
            long compactRevision,
            @Nullable String cancelReason) {
        this.headerRevision = headerRevision;
        this.watchId = watchId;
        this.created = created;
        this.canceled = canceled;
        this.compactRevision = compactRevision;
        this.cancelReason = cancelReason == null ? null : ByteString.copyFromUtf8(cancelReason);
        this.fragment = false;
        this.block = null;
        this.firstEvent = 0;
        this.endEvent = 0;
        this.watcher = null;
    }

    private WatchReply(
            long headerRevision, Watcher watcher, EventBlock block, int firstEvent, int endEvent, boolean fragment) {
        this.headerRevision = headerRevision;
        this.watchId = watcher.id();
        this.created = false;
        this.canceled = false;
        this.compactRevision = 0;
        this.cancelReason = null;
        this.fragment = fragment;
        this.block = block;
        this.firstEvent = firstEvent;
        this.endEvent = endEvent;
        this.watcher = watcher;
    }

    static WatchReply created(long watchId, long revision) {
        return new WatchReply(revision, watchId, true, false, 0, null);
    }

    static WatchReply refused(String reason, long revision) {
        return new WatchReply(revision, NO_WATCH_ID, true, true, 0, reason);
    }

    static WatchReply canceled(long watchId, long revision) {
        return new WatchReply(revision, watchId, false, true, 0, null);
    }

    /**
     * Cancels a watch that is no longer permitted.
     * @param revision the last revision that the watch has received completely
     */
    static WatchReply withdrawn(long watchId, String reason, long revision) {
        return new WatchReply(revision, watchId, false, true, 0, reason);
    }

    /**
     * Cancels a watch whose history is compacted. The only response whose header has no revision.
     */
    static WatchReply compacted(long watchId, long compactRevision) {
        return new WatchReply(0, watchId, false, true, compactRevision, null);
    }

    /**
     * Cancels a watch that cannot receive a revision. It looks like a compaction, because only that makes clients such
     * as kube-apiserver list again instead of retrying the same revision.
     */
    static WatchReply tooLarge(long watchId, long revision, long maxBytes) {
        return new WatchReply(
                0,
                watchId,
                false,
                true,
                revision + 1,
                "the events of revision " + revision + " exceed the response limit of " + maxBytes
                        + " bytes: list again, or watch with fragment");
    }

    /** Events of a large revision. */
    static WatchReply part(Watcher watcher, EventBlock block, boolean moreFollow) {
        return new WatchReply(block.lastRevision(), watcher, block, 0, block.eventCount(), moreFollow);
    }

    static WatchReply progress(long watchId, long revision) {
        return new WatchReply(revision, watchId, false, false, 0, null);
    }

    static WatchReply events(Watcher watcher, EventBlock block, long revision) {
        return new WatchReply(revision, watcher, block, 0, block.eventCount(), false);
    }

    public long headerRevision() {
        return headerRevision;
    }

    public long watchId() {
        return watchId;
    }

    /**
     * Whether this responds to a create request. If it is also canceled, the request was rejected.
     */
    public boolean isCreated() {
        return created;
    }

    /**
     * Whether this is the watch's final response.
     */
    public boolean isCanceled() {
        return canceled;
    }

    /**
     * Why the server rejected or canceled the watch; null if it is active or the client canceled
     * it.
     */
    public @Nullable String cancelReason() {
        if (canceled && compactRevision != 0 && cancelReason == null) {
            return "compacted";
        }
        return cancelReason == null ? null : cancelReason.toStringUtf8();
    }

    /** Whether the client receives a cancel reason. It receives none for a compaction. */
    public boolean hasReason() {
        return cancelReason != null;
    }

    /** Zero unless the watch ends as compacted. */
    public long compactRevision() {
        return compactRevision;
    }

    /**
     * The number of events.
     */
    int events() {
        return endEvent - firstEvent;
    }

    /**
     * Passes on the responses to send for this reply, until the action returns false. A synced watcher's events make one
     * response per revision, with that revision in its header, because some clients read only a response's first event.
     * Any other reply is one response.
     */
    public void forEachResponse(Predicate<WatchReply> action) {
        if (block == null || watcher == null || block.responseEnd(firstEvent) >= endEvent) {
            var _ = action.test(this);
            return;
        }
        for (int start = firstEvent; start < endEvent; ) {
            int end = block.responseEnd(start);
            if (!action.test(new WatchReply(block.responseRevision(start), watcher, block, start, end, false))) {
                return;
            }
            start = end;
        }
    }

    /** The size including the headers that {@link #forEachResponse} adds. */
    public long sendSize() {
        return size() + (block == null ? 0 : block.splitBytes());
    }

    /**
     * Whether this response may need to be sent in {@link #fragments}.
     */
    public boolean maySplit() {
        return watcher != null && watcher.wantsFragments() && endEvent - firstEvent > 1;
    }

    @Nullable
    EventBlock block() {
        return block;
    }

    @Nullable
    Watcher watcher() {
        return watcher;
    }

    @Override
    public long size() {
        return (long) fieldsSize() + eventsSize();
    }

    @Override
    public void writeTo(OutputStream out) throws IOException {
        int fieldsSize = fieldsSize();
        if (fieldsSize > 0) {
            byte[] fields = new byte[fieldsSize];
            writeFields(CodedOutputStream.newInstance(fields));
            out.write(fields);
        }
        if (block != null) {
            block.writeTo(out, firstEvent, endEvent);
        }
    }

    /**
     * Writes the fields between the header and the events.
     */
    private void writeFields(CodedOutputStream out) throws IOException {
        if (watchId != 0) {
            out.writeUInt32NoTag(WATCH_ID_TAG);
            out.writeInt64NoTag(watchId);
        }
        writeFlag(out, CREATED_TAG, created);
        writeFlag(out, CANCELED_TAG, canceled);
        if (compactRevision != 0) {
            out.writeUInt32NoTag(COMPACT_REVISION_TAG);
            out.writeInt64NoTag(compactRevision);
        }
        if (cancelReason != null) {
            out.writeUInt32NoTag(CANCEL_REASON_TAG);
            out.writeBytesNoTag(cancelReason);
        }
        writeFlag(out, FRAGMENT_TAG, fragment);
        out.checkNoSpaceLeft();
    }

    private static void writeFlag(CodedOutputStream out, int tag, boolean value) throws IOException {
        if (value) {
            out.writeUInt32NoTag(tag);
            out.writeUInt32NoTag(1);
        }
    }

    private int fieldsSize() {
        int size = flagSize(created) + flagSize(canceled) + flagSize(fragment);
        if (watchId != 0) {
            size += 1 + CodedOutputStream.computeInt64SizeNoTag(watchId);
        }
        if (compactRevision != 0) {
            size += 1 + CodedOutputStream.computeInt64SizeNoTag(compactRevision);
        }
        if (cancelReason != null) {
            size += 1 + CodedOutputStream.computeBytesSizeNoTag(cancelReason);
        }
        return size;
    }

    private static int flagSize(boolean value) {
        return value ? FLAG_FIELD_BYTES : 0;
    }

    private int eventsSize() {
        if (block == null) {
            return 0;
        }
        if (firstEvent == 0 && endEvent == block.eventCount()) {
            return block.bytes();
        }
        int size = 0;
        for (int i = firstEvent; i < endEvent; i++) {
            size += block.eventBytes(i);
        }
        return size;
    }

    /**
     * Splits an oversized response into fragments below {@code maxBytes}, if its watch enabled
     * fragmentation. Each has at least one event, and all but the last set the fragment flag.
     * @param headerBytes the size of the header field that will be added
     */
    public List<WatchReply> fragments(int maxBytes, int headerBytes) {
        if (block == null || watcher == null || !maySplit() || headerBytes + size() < maxBytes) {
            return List.of(this);
        }
        List<WatchReply> pieces = new ArrayList<>();
        int overhead = headerBytes + fieldsSize() + FLAG_FIELD_BYTES;
        int start = firstEvent;
        int size = overhead;
        for (int i = firstEvent; i < endEvent; i++) {
            int bytes = block.eventBytes(i);
            if (i > start && size + bytes >= maxBytes) {
                pieces.add(new WatchReply(headerRevision, watcher, block, start, i, true));
                start = i;
                size = overhead;
            }
            size += bytes;
        }
        pieces.add(new WatchReply(headerRevision, watcher, block, start, endEvent, fragment));
        return List.copyOf(pieces);
    }
}
