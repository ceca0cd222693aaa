package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.net.peer.TimelineClaim.Relation;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimelineGateTest {
    private static final TimelineClaim EMPTY = TimelineClaim.pending(0);
    private static final TimelineClaim A = TimelineClaim.decode("committed,a,1,0,0");
    private static final TimelineClaim B = TimelineClaim.decode("committed,b,1,0,0");

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            one history               | committed,a,1,0,0 | committed,a,1,0,0 | SAME
            two histories             | committed,a,1,0,0 | committed,b,1,0,0 | OTHER
            data below level 4 calls  | committed,a,1,0,0 |                   | SAME
            called with such data     |                   | committed,a,1,0,0 | SAME
            founding                  | pending,0,0,0,0   | pending,0,0,0,0   | SAME
            empty member is called    | pending,0,0,0,0   | committed,a,1,7,0 | SAME
            empty member calls        | committed,a,1,0,0 | pending,0,0,0,0   | UNPROVEN
            caller has logged it      | committed,a,1,0,0 | pending,a,1,0,0   | SAME
            caller has logged another | committed,a,1,0,0 | pending,b,1,0,0   | UNPROVEN
            one snapshot              | pending,0,0,7,0   | pending,0,0,7,0   | SAME
            two snapshots             | pending,0,0,7,0   | pending,0,0,8,0   | OTHER
            restored member is late   | pending,0,0,7,0   | committed,a,1,7,0 | SAME
            original calls restored   | pending,0,0,7,0   | committed,a,1,0,0 | OTHER
            restored calls original   | committed,a,1,0,0 | pending,0,0,7,0   | OTHER
            empty calls restored      | pending,0,0,7,0   | pending,b,1,0,0   | UNPROVEN
            """)
    void relations(String scenario, @Nullable String own, @Nullable String peer, Relation expected) {
        assertThat(TimelineClaim.relation(decode(own), decode(peer))).isEqualTo(expected);
    }

    private static @Nullable TimelineClaim decode(@Nullable String text) {
        return text == null ? null : TimelineClaim.decode(text);
    }

    @Test
    void emptyPeerMayFetchASnapshotButNotLeadUntilItAnnouncesTheHistory() {
        TimelineGate gate = new TimelineGate(() -> A);
        gate.connected(2, EMPTY);
        assertThat(gate.allows(2, "GetFile")).isTrue();
        for (String method : new String[] {"RequestVote", "AppendEntries", "InstallSnapshot", "TimeoutNow"}) {
            assertThat(gate.allows(2, method)).as(method).isFalse();
        }

        gate.announced(2, A);
        assertThat(gate.compareAgain()).isEmpty();
        assertThat(gate.allows(2, "AppendEntries")).isTrue();
    }

    @Test
    void storingAnIdentityKeepsFellowFoundersAndDropsOtherHistories() {
        AtomicReference<TimelineClaim> own = new AtomicReference<>(EMPTY);
        TimelineGate gate = new TimelineGate(own::get);
        gate.connected(2, EMPTY);
        gate.connected(3, A);

        own.set(B);
        assertThat(gate.compareAgain()).containsExactly(3L);
        assertThat(gate.allows(2, "AppendEntries")).isTrue();
        assertThat(gate.allows(3, "AppendEntries")).isFalse();
    }

    @Test
    void forcedHistoryKeepsItsOriginWhenEncoded() {
        TimelineClaim forced = TimelineClaim.decode("committed,f,9,0,a");

        assertThat(TimelineClaim.decode(forced.encode())).isEqualTo(forced);
        assertThat(TimelineClaim.firstId(forced.history())).isEqualTo(0xa);
    }
}
