package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.locks.Acquisition;
import io.metastore.embedded.internal.work.Runs;
import io.metastore.embedded.internal.work.WorkGroup.Role;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Campaigns in an election, and again after every loss. Closing it resigns. {@link MetaStoreClient#withLockTtl} sets how long a
 * crashed leader blocks its successor.
 *
 * <p>A latch that resigns keeps its lease until {@link Listener#onLost} has returned, so its successor starts only afterwards. If
 * its client is closed first, the lease is left to expire.
 *
 * <p>A paused or partitioned leader is deposed when its lease expires, and no distributed system can make it notice in time.
 * Protect its writes with {@link Leadership#guard} or {@link Leadership#fencingToken}.
 */
public final class LeaderLatch extends Recipe {
    private static final long FAILED_LISTENER_PAUSE_MILLIS = 1000;

    /** Receives the two calls in alternation. They should only start and stop the leader's work, not run it. */
    public interface Listener {
        /** If this throws, the latch resigns and campaigns again. Closing the leadership has the same effect. */
        void onElected(Leadership leadership);

        /** Also called when the latch is closed, or Spring stops it. A successor then waits until this call has returned. */
        default void onLost() {}
    }

    private final AsyncMetaStoreClient client;
    private final String election;
    private final String value;
    private final Listener listener;
    private final Runs runs;
    private volatile @Nullable LatchTerm term;
    private volatile @Nullable CompletableFuture<Leadership> campaign;

    private LeaderLatch(MetaStoreClient client, String election, String value, Listener listener) {
        super(client, requireName(election));
        this.client = client.async();
        this.election = election;
        this.value = requireNonNull(value, "value");
        this.listener = requireNonNull(listener, "listener");
        this.runs = joinGroup(Role.ANNOUNCEMENT);
    }

    /** Starts a latch for callers that poll {@link #leadership}. */
    public static LeaderLatch start(MetaStoreClient client, String election, String value) {
        return start(client, election, value, leadership -> {});
    }

    /** Starts to campaign in the background. Observers see {@code value} while this latch leads. */
    public static LeaderLatch start(MetaStoreClient client, String election, String value, Listener listener) {
        LeaderLatch latch = new LeaderLatch(client, election, value, listener);
        latch.launch();
        return latch;
    }

    /** Returns the leadership while this latch holds it. Sends no request. */
    public Optional<Leadership> leadership() {
        return Optional.<Leadership>ofNullable(term).filter(Leadership::isHeld);
    }

    @Override
    void runOnce() {
        await(client.leader(election)); // reveals wrong credentials
        markReady();
        announce(runs, this::campaignOnce, this::release);
    }

    private void campaignOnce() {
        await(client.leader(election)); // waits for a quorum before creating a lease
        boolean accepted;
        CompletableFuture<Leadership> started = client.campaign(election, value);
        campaign = started;
        try (Leadership won = await(started)) {
            LatchTerm current = new LatchTerm(won, this);
            term = current;
            try {
                accepted = callListener(() -> listener.onElected(current));
                if (accepted) {
                    await(current.whenLost());
                }
            } finally {
                term = null;
                callListener(listener::onLost);
                current.markStopped();
            }
        }
        if (!accepted) {
            pause(FAILED_LISTENER_PAUSE_MILLIS);
        }
    }

    /** Tells a listener that is still running to stop. The lease stays, because a successor would work beside it. */
    @Override
    void onSlowClose() {
        onPause();
    }

    @Override
    void onPause() {
        LatchTerm current = term;
        if (current != null) {
            current.resign();
        }
    }

    @Override
    void release() {
        CompletableFuture<Leadership> last = campaign;
        if (last == null) {
            return;
        }
        last.cancel(false);
        last.thenAccept(Leadership::close);
        if (last instanceof Acquisition<?> queued) {
            Futures.awaitQuietly(queued.whenReleased(), ClientRuntime.RELEASE_TIMEOUT);
        }
    }
}
