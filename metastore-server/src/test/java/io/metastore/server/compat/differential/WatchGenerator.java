package io.metastore.server.compat.differential;

import io.metastore.api.rpc.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Creates and cancels random watches, keeping about twenty open on a few streams. */
final class WatchGenerator {

    private static final int LIVE_WATCHES = 20;
    private static final int STREAMS = 5;

    private final Random random;
    private final Keys keys;

    WatchGenerator(Random random, Keys keys) {
        this.random = random;
        this.keys = keys;
    }

    /** Returns the next watch step, or null if the caller should choose another kind of step. */
    @Nullable
    Step next(InferredState state, WatchMix mix) {
        if (mix.streams().size() < STREAMS) {
            return new Step.OpenStream(random.nextInt(4) == 0);
        }
        boolean needsMoreWatches = mix.liveWatches() < LIVE_WATCHES;
        if (random.nextInt(needsMoreWatches ? 4 : 60) != 0) {
            return null;
        }
        int stream = random.nextInt(mix.streams().size());
        StreamPair pair = mix.streams().get(stream);
        if (pair.halfClosed()) {
            return random.nextInt(3) == 0 ? new Step.CloseStream(stream) : null;
        }
        int choice = random.nextInt(100);
        if ((needsMoreWatches && choice < 85) || choice < 40) {
            return new Step.CreateWatch(stream, create(state, pair));
        }
        if (choice < 94) {
            return new Step.CancelWatch(stream, watchId(pair));
        }
        if (choice < 96) {
            return new Step.EmptyWatchRequest(stream);
        }
        return choice < 97 ? new Step.HalfCloseStream(stream) : new Step.CloseStream(stream);
    }

    private long watchId(StreamPair pair) {
        List<Long> ids = new ArrayList<>(pair.ids());
        return ids.isEmpty() || random.nextInt(10) == 0 ? 4_711 : ids.get(random.nextInt(ids.size()));
    }

    private WatchCreateRequest create(InferredState state, StreamPair pair) {
        Keys.Range range = keys.range();
        WatchCreateRequest.Builder request = WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setStartRevision(startRevision(state))
                .setProgressNotify(random.nextInt(3) == 0)
                .setPrevKv(random.nextBoolean())
                .setFragment(random.nextInt(4) == 0);
        if (random.nextInt(3) == 0) {
            for (int i = random.nextInt(3); i >= 0; i--) {
                request.addFiltersValue(random.nextInt(10) == 0 ? 7 : random.nextInt(2));
            }
        }
        if (random.nextInt(4) == 0) {
            // Client-chosen IDs may be in use or collide with server-assigned ones.
            request.setWatchId(random.nextInt(5) == 0 ? watchId(pair) : random.nextInt(12) - 2);
            if (request.getWatchId() == -1) {
                request.setWatchId(-7);
            }
        }
        return request.build();
    }

    private long startRevision(InferredState state) {
        int choice = random.nextInt(100);
        if (choice < 45) {
            return 0;
        }
        if (choice < 85) {
            long oldest = Math.max(1, Math.max(state.compacted(), state.revision() - 5_000));
            return oldest + (long) (random.nextDouble() * (state.revision() - oldest + 1));
        }
        if (choice < 90) {
            return Math.max(1, state.compacted() - random.nextInt(3));
        }
        return choice < 97 ? state.revision() + random.nextInt(4) : -1 - random.nextInt(3);
    }
}
