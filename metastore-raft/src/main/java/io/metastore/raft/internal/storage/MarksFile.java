package io.metastore.raft.internal.storage;

import io.metastore.raft.internal.storage.VoterMarks.Position;
import io.metastore.raft.internal.storage.VoterMarks.Report;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;

/** Stores a member's {@link VoterMarks} in a {@link HintFile}, in the format that its messages carry too. Thread-safe. */
public final class MarksFile {
    private static final int HEADER_BYTES = 2 * Long.BYTES + 1;
    private static final int MARK_BYTES = 3 * Long.BYTES;
    private static final int WENT_BACK = 1;
    private static final int NEWEST = 2;

    private final HintFile file;
    private volatile Report content;

    public MarksFile(Path path, Executor later) {
        file = new HintFile(path, later, () -> encode(content()));
        content = file.read().flatMap(MarksFile::decode).orElse(Report.of(Position.NONE));
    }

    public Report content() {
        return content;
    }

    /** Writes the marks soon, if they have changed. */
    public synchronized void store(VoterMarks marks) {
        Report next = marks.stored();
        if (!next.equals(content)) {
            content = next;
            file.changed();
        }
    }

    public void flush() {
        file.flush();
    }

    public static byte[] encode(Report report) {
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + report.marks().size() * MARK_BYTES)
                .putLong(report.last().term())
                .putLong(report.last().index())
                .put((byte) ((report.wentBack() ? WENT_BACK : 0) | (report.newest() ? NEWEST : 0)));
        report.marks()
                .forEach((member, mark) ->
                        bytes.putLong(member).putLong(mark.term()).putLong(mark.index()));
        return bytes.array();
    }

    /** Returns empty if the bytes are too few for a report. */
    public static Optional<Report> decode(ByteBuffer bytes) {
        if (bytes.remaining() < HEADER_BYTES) {
            return Optional.empty();
        }
        Position last = new Position(bytes.getLong(), bytes.getLong());
        byte flags = bytes.get();
        Map<Long, Position> marks = new HashMap<>();
        for (int i = 0; i < VoterMarks.MAX_MARKS && bytes.remaining() >= MARK_BYTES; i++) {
            marks.put(bytes.getLong(), new Position(bytes.getLong(), bytes.getLong()));
        }
        return Optional.of(new Report(last, (flags & WENT_BACK) != 0, (flags & NEWEST) != 0, marks));
    }
}
