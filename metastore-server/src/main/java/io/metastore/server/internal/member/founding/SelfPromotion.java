package io.metastore.server.internal.member.founding;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.internal.concurrent.Completions;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests this learner's promotion until it succeeds, with the same call and checks as an operator's request. Confined
 * to the maintenance thread.
 */
public final class SelfPromotion {
    public static final Duration INTERVAL = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(SelfPromotion.class);

    private final long self;
    private final MemberStore members;
    private final LongFunction<CompletableFuture<Void>> promote;
    private CompletableFuture<Void> inFlight = CompletableFuture.completedFuture(null);
    private String lastRefusal = "";

    public SelfPromotion(long self, MemberStore members, LongFunction<CompletableFuture<Void>> promote) {
        this.self = self;
        this.members = members;
        this.promote = promote;
    }

    /** Requests promotion unless it is unnecessary or in flight. Called periodically. */
    public void tick() {
        if (!inFlight.isDone() || !members.find(self).map(Member::learner).orElse(false)) {
            return;
        }
        inFlight = promote.apply(self).handle((done, failure) -> {
            if (failure == null) {
                LOG.info("this learner was promoted to a voter");
            } else {
                logFailure(Completions.causeOf(failure));
            }
            return null;
        });
    }

    /** Logs why the promotion failed, once. That the learner is not ready yet is normal and not logged. */
    private void logFailure(Throwable failure) {
        String refusal = String.valueOf(failure.getMessage());
        boolean notReady = failure instanceof EtcdException known && known.error() == EtcdError.LEARNER_NOT_READY;
        if (!notReady && !refusal.equals(lastRefusal)) {
            LOG.warn("this learner is not promoted yet reason={}", refusal);
        }
        lastRefusal = refusal;
    }
}
