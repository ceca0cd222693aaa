package io.metastore.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(90)
@Tag("long")
class CompactedFollowerTest {
    private static final int ENTRY_BYTES = 64 << 10;
    private static final PeerTransport.Reply DISCARD = new PeerTransport.Reply() {
        @Override
        public void answered(byte[] body) {}

        @Override
        public void failed(Exception cause) {}
    };

    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "true, false"})
    void catchesUpAfterCompactingEntriesWhoseAcknowledgementsWereLost(boolean leaderCompacts, boolean onRequest)
            throws Exception {
        AtomicLong muted = new AtomicLong();
        Queue<PeerTransport.Reply> lost = new ConcurrentLinkedQueue<>();
        try (LocalGroup group = new LocalGroup(dir, 3)) {
            group.electionTimeout = Duration.ofSeconds(2);
            group.transport = new Wiretap(group.network, call -> {
                if (call.to() == muted.get() && call.body().size() >= ENTRY_BYTES) {
                    lost.add(call.reply());
                    call.passOn(DISCARD);
                } else {
                    call.passOn();
                }
            });
            group.startAll().awaitAgreement();
            for (int i = 0; leaderCompacts && i < 2; i++) {
                group.node(group.awaitLeader()).snapshotNow().get();
                group.awaitAgreement();
            }
            long follower = group.awaitFollower();

            muted.set(follower);
            appendAndSnapshot(group, follower);
            if (onRequest) {
                group.node(follower).truncateLog();
            } else {
                appendAndSnapshot(group, follower);
            }
            muted.set(0);
            lost.forEach(reply -> reply.failed(new IOException("connection reset")));

            group.awaitAgreement();
            assertThat(group.fatal).isEmpty();
            assertThat(group.machine(follower).loads).hasValue(0);
        }
    }

    private static void appendAndSnapshot(LocalGroup group, long follower) throws Exception {
        RaftNode leader = group.node(group.awaitLeader());
        for (int i = 0; i < 5; i++) {
            CounterMachine.Add add = new CounterMachine.Add(1, ENTRY_BYTES);
            leader.propose(add);
            add.sum.get();
            group.acknowledged++;
        }
        // Each request carries the commit index of the entry before it.
        LocalGroup.eventually("applied entries", () -> group.machine(follower).sum() >= group.acknowledged - 1);
        group.node(follower).snapshotNow().get();
    }
}
