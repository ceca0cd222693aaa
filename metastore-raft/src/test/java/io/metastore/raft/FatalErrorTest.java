package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.core.State;
import io.metastore.raft.CounterMachine.Add;
import io.metastore.raft.internal.storage.RecentEntries;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fatal error stays on its member, and that member still shuts down completely. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
class FatalErrorTest {

    private static final String MARKER = "\1balance";

    @TempDir
    Path dir;

    private LocalGroup group;
    private volatile long failingDisk;

    @BeforeEach
    void start() throws Exception {
        group = new LocalGroup(dir, 3);
        group.electionTimeout = Duration.ofSeconds(1);
        group.observers = id -> (RaftObserver) Proxy.newProxyInstance(
                RaftObserver.class.getClassLoader(),
                new Class<?>[] {RaftObserver.class},
                (proxy, method, arguments) -> {
                    if (id == failingDisk && Set.of("synced", "snapshotSynced").contains(method.getName())) {
                        throw new IllegalStateException("injected fsync failure");
                    }
                    return null;
                });
        group.startAll().awaitAgreement();
    }

    @AfterEach
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void close() {
        group.close();
    }

    private void addMarker() throws Exception {
        group.add(ByteBuffer.wrap(MARKER.getBytes(StandardCharsets.ISO_8859_1)).getLong());
    }

    private void corruptMarker(long member) throws IOException {
        Path segment = group.dirOf(member).resolve("log/0000000000000001.log");
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(Files.readString(segment, StandardCharsets.ISO_8859_1).indexOf(MARKER));
            file.write(3);
        }
    }

    private void assertOnlyMemberFails(long member, String reason) throws Exception {
        eventually("a fatal error", () -> !group.fatal.isEmpty());
        Node jraft = group.jraft(member);
        group.stop(member);
        assertThat(jraft.getNodeState()).as("close did not give up waiting").isEqualTo(State.STATE_SHUTDOWN);
        group.awaitAgreement();
        assertThat(group.fatal)
                .singleElement()
                .asString()
                .startsWith(member + ": ")
                .contains(reason);
    }

    /** If the follower has the entry already, the leader reads it only for its term. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCorruptEntryIsNotReplicated(boolean followerHasEntry) throws Exception {
        long follower = group.awaitFollower();
        if (followerHasEntry) {
            addMarker();
            eventually("the marker", () -> group.machine(follower).sum() >= group.acknowledged);
        }
        group.stop(follower);
        if (!followerHasEntry) {
            addMarker();
        }
        long leader = group.awaitLeader();
        corruptMarker(leader);
        group.network.cut((from, to) -> to == follower);
        group.start(follower);
        // Evicts the marker entry from the leader's cache. The leader may fail before it commits these entries.
        for (int i = 0; i < 2 * RecentEntries.MAX_ENTRIES && group.fatal.isEmpty(); i++) {
            Add add = new Add(0);
            group.node(leader).propose(add);
            add.sum.exceptionally(failure -> 0L).get();
        }
        group.network.cut((from, to) -> false);

        assertOnlyMemberFails(leader, "cannot be read");
    }

    @Test
    void aCorruptEntryIsNotApplied() throws Exception {
        long follower = group.awaitFollower();
        long before = group.machine(follower).sum();
        // This entry keeps the marker entry out of the read-ahead buffer, which the member fills at startup.
        Add padding = new Add(0, 150_000);
        group.node(group.awaitLeader()).propose(padding);
        padding.sum.get();
        addMarker();
        for (int i = 0; i < 2; i++) {
            group.node(group.awaitLeader()).propose(new Add(0, 150_000));
        }
        group.awaitAgreement();
        group.stop(follower);
        group.forget(follower);
        group.network.cut((from, to) -> to == follower);
        group.start(follower);
        corruptMarker(follower);
        group.network.cut((from, to) -> false);

        assertOnlyMemberFails(follower, "cannot be read");
        assertThat(group.machine(follower).sum()).isLessThanOrEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closesAfterALogWriteFails(boolean onLeader) throws Exception {
        long leader = group.awaitLeader();
        failingDisk = onLeader ? leader : group.awaitFollower();
        group.node(leader).propose(new Add(0));

        assertOnlyMemberFails(failingDisk, "cannot be");
    }

    @Test
    void closesAfterASnapshotFails() throws Exception {
        failingDisk = group.awaitLeader();
        var unused = group.node(failingDisk).snapshotNow();

        assertOnlyMemberFails(failingDisk, "snapshot cannot be written");
    }

    @Test
    void closesAfterTheStateMachineFails() throws Exception {
        long leader = group.awaitLeader();
        group.machine(leader).failAt = 0;
        group.node(leader).propose(new Add(0));

        assertOnlyMemberFails(leader, "cannot be applied");
    }

    @Test
    void closesAfterAVoteCannotBeStored() throws Exception {
        long follower = group.awaitFollower();
        Path next = group.dirOf(follower).resolve("meta/vote.tmp");
        Files.delete(next);
        Files.createDirectories(next.resolve("obstacle"));
        group.node(group.awaitLeader()).transferLeadership(follower);

        assertOnlyMemberFails(follower, "the vote");
    }
}
