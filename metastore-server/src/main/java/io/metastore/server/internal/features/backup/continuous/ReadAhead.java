package io.metastore.server.internal.features.backup.continuous;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.server.internal.features.backup.Progress;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Reads and verifies {@link Increment} files ahead of their use, in bounded memory, to hide the latency of object
 * storage.
 */
public final class ReadAhead implements AutoCloseable {
    private static final int THREADS = 8;

    private record Read(Future<Increment.Entries> entries, long bytes) {}

    private final ExecutorService pool = Executors.newFixedThreadPool(
            THREADS, Thread.ofPlatform().daemon().name("backup-read-", 0).factory());
    private final Deque<Read> reads = new ArrayDeque<>();
    private final Iterator<Increment> remaining;
    private final Progress progress;
    private long startedBytes;
    private long returnedBytes;

    public ReadAhead(List<Increment> increments, String activity, Progress progress) throws IOException {
        this.remaining = increments.iterator();
        this.progress = progress;
        progress.begin(activity, Chain.bytes(Lists.transform(increments, Increment::file)));
    }

    /** Returns the next increment's entries. After a failure, it continues with the following increment. */
    public Increment.Entries next() throws IOException {
        while (remaining.hasNext()
                && reads.size() < THREADS
                && startedBytes - returnedBytes < EntryBuffer.INCREMENT_BYTES) {
            Increment increment = remaining.next();
            long bytes = Chain.bytes(List.of(increment.file()));
            reads.add(new Read(pool.submit(increment::verify), bytes));
            startedBytes += bytes;
        }
        Read read = reads.remove();
        progress.at(returnedBytes);
        returnedBytes += read.bytes();
        try {
            return Objects.requireNonNull(Uninterruptibles.getUninterruptibly(read.entries()));
        } catch (ExecutionException failure) {
            throw failure.getCause() instanceof IOException cause ? cause : new IOException(failure);
        }
    }

    @Override
    public void close() {
        pool.shutdown();
        progress.end();
    }
}
