package io.metastore.storage.watch;

import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Reads the responses of {@link Transfer}s on the catch-up thread, one at a time and a page per step. */
final class TransferReader {
    private static final long MAX_IN_FLIGHT_BYTES = 2 << 20;

    /** One response, from {@code position} on. */
    private static final class Read {
        final Transfer transfer;
        final List<byte[]> events = new ArrayList<>();
        Revision position;
        long bytes;

        Read(Transfer transfer, Revision position) {
            this.transfer = transfer;
            this.position = position;
        }
    }

    private final WatchHistory history;
    private final int pageBytes;
    private final Stepper stepper;
    private final Queue<Read> reads = new ConcurrentLinkedQueue<>();

    /** The size of the responses that the streams' event loops have not taken yet. */
    private final AtomicLong inFlightBytes = new AtomicLong();

    TransferReader(WatchHub hub, WatchHistory history, int pageBytes, Executor executor) {
        this.history = history;
        this.pageBytes = pageBytes;
        this.stepper = new Stepper(hub, executor, this::step);
    }

    /** Any thread. */
    void request(Transfer transfer, Revision from) {
        reads.add(new Read(transfer, from));
        stepper.schedule();
    }

    long maxResponseBytes() {
        return history.maxResponseBytes();
    }

    int pageBytes() {
        return pageBytes;
    }

    private boolean step() {
        Read read = reads.peek();
        if (read == null || inFlightBytes.get() > MAX_IN_FLIGHT_BYTES) {
            return false;
        }
        Runnable result = readPage(read);
        if (result != null) {
            reads.remove();
            inFlightBytes.addAndGet(read.bytes);
            read.transfer.submit(result, () -> {
                inFlightBytes.addAndGet(-read.bytes);
                stepper.schedule();
            });
        }
        return true;
    }

    /** Returns the task for the stream's event loop, or null if the response needs more pages. */
    private @Nullable Runnable readPage(Read read) {
        Transfer transfer = read.transfer;
        Interest interest = transfer.watcher().interest();
        try {
            read.position =
                    history.changesBetween(read.position, transfer.end(), 1, pageBytes, (change, previousBytes) -> {
                        if (interest.includes(change)) {
                            byte[] event = EventCodec.encode(
                                    change, interest.prevKv() ? history.keyValueBefore(change) : null);
                            read.events.add(event);
                            read.bytes += Transfer.EVENT_BYTES + event.length;
                        }
                    });
        } catch (CompactedException compacted) {
            return () -> transfer.compacted(compacted.compactRevision());
        }
        boolean fragments = transfer.watcher().wantsFragments();
        if (!fragments && read.bytes > maxResponseBytes()) {
            return transfer::tooLarge;
        }
        if (read.position.equals(transfer.end()) || (fragments && read.bytes >= pageBytes / 2)) {
            EventBlock block = EventBlock.ofRevision(transfer.end().main(), read.events);
            return () -> transfer.send(block, read.position);
        }
        return null;
    }
}
