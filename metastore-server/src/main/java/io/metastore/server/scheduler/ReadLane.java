package io.metastore.server.scheduler;

import io.metastore.storage.mvcc.ReadLimit;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Threads for reads up to a cost. Every read starts in the cheapest lane, and starts over in the next if it exceeds the
 * limit. A cheap read therefore never waits for a costly one, even of its own connection, and no cost has to be predicted.
 *
 * @param next null if the limit is {@link ReadLimit#NONE}
 */
public record ReadLane(
        FairLane threads, ReadLimit limit, @Nullable ReadLane next) {
    /** A queued read. */
    public interface Read {
        /** Runs the read, unless its caller has left. Throws only {@link ReadLimit.Exceeded}. */
        void runIn(ReadLane lane);

        void rejected(RejectedExecutionException cause);
    }

    public void submit(Object client, Read read) {
        try {
            threads.execute(client, () -> {
                try {
                    read.runIn(this);
                } catch (ReadLimit.Exceeded costly) {
                    Objects.requireNonNull(next).submit(client, read);
                }
            });
        } catch (RejectedExecutionException full) {
            read.rejected(full);
        }
    }
}
