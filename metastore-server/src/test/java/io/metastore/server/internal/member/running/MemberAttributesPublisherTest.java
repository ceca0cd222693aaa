package io.metastore.server.internal.member.running;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.EtcdError;
import io.metastore.server.data.StartException;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.state.Outcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class MemberAttributesPublisherTest {

    @Test
    void retriesUntilTheMemberStops() {
        AtomicInteger attempts = new AtomicInteger();
        MemberAttributesPublisher publication = new MemberAttributesPublisher(
                new MemberStore(new MemoryEngine()),
                command -> {
                    attempts.incrementAndGet();
                    return CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
                },
                () -> false,
                () -> attempts.get() == 2);

        assertThatThrownBy(() -> publication.publish(new Member(1, "a", List.of(), List.of(), false), List.of()))
                .isInstanceOf(StartException.class)
                .hasMessage("the member stopped before it published its attributes");
    }

    /** In a two-member cluster, the remaining member cannot continue alone until both have committed the change. */
    @Test
    void removedMemberParticipatesUntilItsPeersNoLongerNeedIt() {
        AtomicInteger polls = new AtomicInteger();
        MemberAttributesPublisher publication = new MemberAttributesPublisher(
                new MemberStore(new MemoryEngine()),
                command -> CompletableFuture.completedFuture(new Outcome.Rejected(EtcdError.MEMBER_NOT_FOUND)),
                () -> polls.incrementAndGet() == 3,
                () -> false);

        assertThatThrownBy(() -> publication.publish(new Member(1, "a", List.of(), List.of(), false), List.of()))
                .isInstanceOf(StartException.class)
                .hasMessage("the member has been permanently removed from the cluster");
        assertThat(polls).hasValue(3);
    }
}
