package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.history.Violation.Rule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/** A member restarts in a changed environment, or on an older copy of its files. */
final class RestartFaults {
    /** The log's record of its synced position may be a second old. The extra time allows for a busy machine. */
    private static final Duration HIGH_WATER_MARK_DELAY = Duration.ofSeconds(3);

    private final FaultContext context;

    RestartFaults(FaultContext context) {
        this.context = context;
    }

    /** A deposed leader stores a new term under the locale, and must read it at its next start. */
    String foreignLocale(FaultStep step, int leader) {
        ProcessMember member = context.member(leader);
        Program original = member.program();
        member.kill();
        context.awaitOtherLeader(step, leader);
        restartWith(step, leader, original.withJavaOption("-Duser.language=ar -Duser.country=EG"));
        context.sustain(step, Set.of());
        member.kill();
        restartWith(step, leader, original);
        return "served in a new term under ar-EG, and restarted";
    }

    String unreachableNotifySocket(FaultStep step, int victim) {
        ProcessMember member = context.member(victim);
        Program original = member.program();
        member.kill();
        restartWith(
                step,
                victim,
                original.withEnvironment(
                        "NOTIFY_SOCKET", member.dataDir().resolve("missing").toString()));
        context.sustain(step, Set.of());
        member.stop();
        FaultContext.require(member.logOfThisStart().contains("failed to notify systemd"), step, member.logTail());
        restartWith(step, victim, original);
        return "logged the failed notification and served";
    }

    /** The member must refuse the older log, and start again once the current one is back. */
    String olderLog(FaultStep step, int victim) throws IOException {
        ProcessMember member = context.member(victim);
        Path log = member.dataDir().resolve("member/raft/log");
        Path older = member.dataDir().resolve("older-log");
        Path current = member.dataDir().resolve("current-log");
        member.pause();
        try {
            FileTrees.copy(log, older);
        } finally {
            member.resume();
        }
        context.awaitAllServe(step);
        // More writes would lead to a snapshot, which reveals the older log without the high-water mark.
        context.load().pace().suspend();
        LockSupport.parkNanos(HIGH_WATER_MARK_DELAY.toNanos());
        member.kill();
        context.load().pace().resume();

        Files.move(log, current);
        Files.move(older, log);
        if (!member.startRefused().matches("(?s).*failed to start.*raft log.*")) {
            context.violated(Rule.CORRUPTION_IS_REPORTED, "%s: no cause given:%n%s".formatted(step, member.logTail()));
        }
        String effect = "refused to start, exit code " + member.exitCode();
        FileTrees.delete(log);
        Files.move(current, log);
        context.restart(step, Set.of(victim));
        return effect;
    }

    /** The copy and the lagging members are a majority, which lacks acknowledged writes. It must elect no leader. */
    String olderDirectory(FaultStep step, int victim, Set<Integer> lagging) throws IOException {
        ProcessMember member = context.member(victim);
        Path files = member.dataDir().resolve("member");
        Path older = member.dataDir().resolve("older-member");
        member.pause();
        try {
            FileTrees.copy(files, older);
        } finally {
            member.resume();
        }
        context.awaitAllServe(step);
        for (int peer : lagging) {
            Path marks = context.member(peer).dataDir().resolve("member/raft/voters");
            // The first change can be from a heartbeat that was sent before the latest write.
            for (int changes = 0; changes < 2; changes++) {
                FileTime before = Files.getLastModifiedTime(marks);
                Eventually.await(
                        FaultContext.EFFECT_TIMEOUT,
                        () -> step + ": new marks",
                        () -> marks.toFile().lastModified() != before.toMillis());
            }
        }
        context.kill(lagging);
        Set<Integer> ahead = context.votersExcept(lagging);
        context.awaitMajorityServes(step, ahead);
        context.kill(ahead);
        FileTrees.delete(files);
        Files.move(older, files);

        Set<Integer> behind = new TreeSet<>(lagging);
        behind.add(victim);
        behind.forEach(number -> context.member(number).launch());
        Eventually.await(
                FaultContext.WORK_TIMEOUT,
                member::logTail,
                () -> behind.stream()
                        .map(context::member)
                        .anyMatch(one ->
                                one.hasBeenReady() || one.logOfThisStart().contains("older than its peers remember")));
        boolean served = behind.stream().map(context::member).anyMatch(ProcessMember::hasBeenReady);
        context.restart(step, context.votersExcept(behind));
        FaultContext.require(!served, step, "the older copy and the lagging members served");
        return "no leader until the members with the writes returned";
    }

    private void restartWith(FaultStep step, int member, Program program) {
        context.member(member).runBy(program);
        context.restart(step, Set.of(member));
    }
}
