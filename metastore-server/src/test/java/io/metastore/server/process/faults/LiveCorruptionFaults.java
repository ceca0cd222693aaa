package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.history.Violation.Rule;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;

/**
 * Flips bits in the files of a running member and makes it read them. A cache or a newer snapshot can spare it the read, so it
 * need not exit. But no wrong data may reach a client or a peer, which the checks at the end of the round verify. The member is
 * then replaced, so that later faults do not meet the corruption.
 */
final class LiveCorruptionFaults {
    /**
     * A leader caches its newest 256 entries. Its heartbeats also pull about as many after the follower's last entry into the
     * read-ahead buffer. Only entries this far from both ends are read from disk.
     */
    private static final int CACHE_MARGIN = 300;

    private static final Duration LAG_TIMEOUT = Duration.ofMinutes(3);
    private static final int CORRUPTED_ENTRIES = 80;
    private static final int CATCH_UP_BITS = 3;
    /** The number of bits to flip in SST files. It is high because a busy member never rereads most of its blocks. */
    private static final int TABLE_BITS = 40;

    private static final Duration EXIT_WAIT = Duration.ofSeconds(2);
    private static final Pattern CORRUPTION = Pattern.compile("is damaged|[Cc]orrupt|checksum mismatch");

    private final Scene scene;
    private final DamageFaults damage;

    LiveCorruptionFaults(Scene scene, DamageFaults damage) {
        this.scene = scene;
        this.damage = damage;
    }

    /** Corrupts entries that the leader must read from disk for a lagging follower. */
    String corruptLog(FaultStep step, int leader, int follower) {
        Path log = scene.member(leader).dataDir().resolve("member/raft/log");
        awaitSnapshots(step, leader, 1); // the log now keeps new entries for two snapshot intervals
        scene.kill(Set.of(follower));
        long first = scene.appliedIndex(leader) + CACHE_MARGIN;
        long last = first + CORRUPTED_ENTRIES;
        Eventually.await(
                LAG_TIMEOUT,
                () -> step + ": the follower lags",
                () -> scene.appliedIndex(leader) > last + CACHE_MARGIN);
        return corruptDuringCatchUp(step, leader, follower, () -> {
            List<BitFlips.Range> needed = LogBits.payloads(log, first, last);
            // If this thread was delayed, a snapshot may have truncated those entries.
            return needed.isEmpty() ? LogBits.payloads(log, first, Long.MAX_VALUE) : needed;
        });
    }

    /** Corrupts the snapshot that the leader must send to a follower whose entries it no longer has. */
    String corruptSnapshot(FaultStep step, int leader, int follower) {
        ProcessMember sender = scene.member(leader);
        scene.kill(Set.of(follower));
        awaitSnapshots(step, leader, 3);
        return corruptDuringCatchUp(step, leader, follower, () -> snapshotFiles(sender));
    }

    String corruptTables(FaultStep step, int victim) {
        Path state = scene.member(victim).dataDir().resolve("member/state");
        int logged = scene.member(victim).logOfThisStart().length();
        // Client reads keep every block cached. Pause them, so that defragmentation leaves uncached tables.
        scene.load().pace().suspend();
        DamageFaults.readEverything(scene.load().channel(victim));
        BitFlips flips = flip(step, TABLE_BITS, () -> StateBits.tables(state));
        DamageFaults.readEverything(scene.load().channel(victim));
        scene.load().pace().resume();
        return flips + ", " + replace(step, victim, logged);
    }

    private String corruptDuringCatchUp(
            FaultStep step, int leader, int follower, Callable<List<BitFlips.Range>> ranges) {
        // Further writes would replace the corrupted data with a new snapshot while the follower starts.
        scene.load().pace().suspend();
        int logged = scene.member(leader).logOfThisStart().length();
        BitFlips flips = flip(step, CATCH_UP_BITS, ranges);
        scene.member(follower).start();
        scene.load().pace().resume();
        String source = scene.member(follower).logOfThisStart().contains("snapshot loaded") ? "a snapshot" : "a log";
        return "%s, the follower caught up from %s, %s".formatted(flips, source, replace(step, leader, logged));
    }

    private void awaitSnapshots(FaultStep step, int member, int count) {
        int target = scene.member(member).snapshotsTaken() + count;
        Eventually.await(
                LAG_TIMEOUT,
                () -> step + ": snapshots of member " + member,
                () -> scene.member(member).snapshotsTaken() >= target);
    }

    private static List<BitFlips.Range> snapshotFiles(ProcessMember member) throws IOException {
        return FileTrees.files(member.dataDir().resolve("member/raft/snapshot")).stream()
                .map(BitFlips.Range::of)
                .filter(range -> range.length() > 0)
                .toList();
    }

    /** Retries, because the running member creates and deletes these files. */
    private static BitFlips flip(FaultStep step, int bits, Callable<List<BitFlips.Range>> ranges) {
        try {
            return Eventually.answer(Scene.WORK_BOUND, () -> {
                BitFlips flips = BitFlips.among(ranges.call(), bits, step.random());
                flips.inflict();
                return flips;
            });
        } catch (Exception failure) {
            throw new AssertionError(step + ": nothing to corrupt", failure);
        }
    }

    /** @param logged the length of the member's log before the corruption */
    private String replace(FaultStep step, int victim, int logged) {
        ProcessMember member = scene.member(victim);
        boolean exited = member.endsWithin(EXIT_WAIT);
        boolean reported = CORRUPTION.matcher(member.logOfThisStart()).find(logged);
        if (exited && (!reported || member.exitCode() == 0)) {
            scene.violated(
                    Rule.DAMAGE_IS_REPORTED,
                    "%s: member %d exited without a cause:%n%s".formatted(step, victim, member.logTail()));
        }
        String effect = (reported ? "reported, " : "not reported, ")
                + (exited ? "exit code " + member.exitCode() : "kept running");
        member.kill();
        scene.last(step, Set.of(victim));
        damage.removeAndAdd(step, victim);
        scene.restart(step, Set.of(victim));
        return effect;
    }
}
