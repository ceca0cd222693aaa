package io.metastore.server.process.faults;

import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmResponse;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.LoopDisk;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import io.metastore.server.process.history.Violation.Rule;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Faults of a whole disk: power cuts, I/O errors and lack of space. */
final class DiskFaults {

    /** The exit code of a running member that finds corruption or a failing disk. */
    static final int EXIT_FATAL = 3;

    private static final String EIO = "Input/output error";
    private static final String ENOSPC = "No space left on device";
    /** Less than the free space that a member requires. */
    private static final long NEARLY_FULL_BYTES = 48L << 20;

    private static final int DEADLINE_SECONDS = 5;

    private final FaultContext context;
    private final List<LoopDisk> disks;

    DiskFaults(FaultContext context, List<LoopDisk> disks) {
        this.context = context;
        this.disks = disks;
    }

    /** Cuts the victims' power almost simultaneously: fails all disks first, then kills all processes. */
    String cutPower(FaultStep step, Set<Integer> victims, int leader) {
        victims.forEach(victim -> disks.get(victim).fail());
        context.kill(victims);
        String effect = "the disk stopped without writing back";
        if (step.kind() == FaultKind.POWER_CUT_LEADER) {
            effect += ", " + context.awaitOtherLeader(step, leader);
        }
        context.sustain(step, victims);
        victims.forEach(victim -> disks.get(victim).recover());
        context.restart(step, victims);
        return effect;
    }

    /** The member must exit by itself, because it cannot know which log entries are durable. */
    String fail(FaultStep step, int victim) {
        disks.get(victim).fail();
        String effect = awaitFatal(context, step, victim, EIO);
        context.sustain(step, Set.of(victim));
        disks.get(victim).recover();
        context.restart(step, Set.of(victim));
        return effect;
    }

    /** The member's alarm applies to the whole cluster. Reads and requests that free space still succeed. */
    String fill(FaultStep step, int victim) {
        boolean completely = step.kind() == FaultKind.DISK_FULL;
        LoopDisk disk = disks.get(victim);
        ProcessMember member = context.member(victim);
        long left = disk.fill(completely ? 0 : NEARLY_FULL_BYTES);
        String effect = "%d KiB left".formatted(left >> 10);
        Eventually.await(
                FaultContext.EFFECT_TIMEOUT,
                () -> step + ": an alarm, or the exit of member " + victim,
                () -> !member.isAlive() || isAlarmed(context.votersExcept(Set.of(victim))));
        if (member.isAlive()) {
            effect += ", NOSPACE";
            for (int each : context.voters()) {
                awaitWritesRejected(step, each);
            }
        }
        context.sustain(step, Set.of(victim));
        if (!member.isAlive()) {
            FaultContext.require(
                    completely, step, "the member exited although the disk had free space: " + member.logTail());
            effect += ", " + awaitFatal(context, step, victim, ENOSPC);
            disk.freeSpace();
            member.launch();
            member.awaitReady();
        }
        disk.freeSpace();
        // The member checks its disk about once per second, and raises the alarm again until that check.
        context.awaitAllServe(step, () -> {
            if (!member.isAlive()) {
                awaitFatal(context, step, victim, ENOSPC);
                member.launch();
            }
            disarm(context.voters());
        });
        return effect;
    }

    /** Waits until the member exits through its fatal error handler and logs the given error as the cause. */
    static String awaitFatal(FaultContext context, FaultStep step, int victim, String error) {
        ProcessMember member = context.member(victim);
        if (!member.exitsWithin(FaultContext.EFFECT_TIMEOUT)) {
            throw new AssertionError("%s: member %d keeps running after %s".formatted(step, victim, error));
        }
        String log = member.logOfThisStart();
        if (member.exitCode() != EXIT_FATAL || !log.contains(error)) {
            context.violated(
                    Rule.CORRUPTION_IS_REPORTED,
                    "%s: member %d exited with code %d; log tail:%n%s"
                            .formatted(step, victim, member.exitCode(), member.logTail()));
        }
        return "exit code %d after %s".formatted(member.exitCode(), error);
    }

    /** Waits until the member rejects writes. A write may succeed until the member learns of the alarm. */
    private void awaitWritesRejected(FaultStep step, int member) {
        Eventually.await(FaultContext.EFFECT_TIMEOUT, () -> step + ": writes are rejected by member " + member, () -> {
            context.load().reconnect();
            return context.load().refusesWrites(member)
                    || !context.member(member).isAlive();
        });
        boolean reads = Eventually.holds(
                FaultContext.EFFECT_TIMEOUT,
                () -> context.load().responds(member, true)
                        || !context.member(member).isAlive());
        if (!reads) {
            context.violated(Rule.MAJORITY_SERVES, "%s: member %d serves no reads".formatted(step, member));
        }
    }

    private boolean isAlarmed(Collection<Integer> members) {
        return members.stream()
                .anyMatch(member -> alarms(member).stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.NOSPACE));
    }

    private void disarm(Collection<Integer> members) {
        for (int member : members) {
            try {
                alarms(member)
                        .forEach(alarm -> callAlarm(
                                member,
                                Requests.alarm(
                                        AlarmRequest.AlarmAction.DEACTIVATE, alarm.getAlarm(), alarm.getMemberID())));
                return;
            } catch (StatusRuntimeException noResponse) {
                // Try the next member, or retry on the next call.
            }
        }
    }

    private List<AlarmMember> alarms(int member) {
        return callAlarm(
                        member,
                        AlarmRequest.newBuilder()
                                .setAction(AlarmRequest.AlarmAction.GET)
                                .build())
                .getAlarmsList();
    }

    private AlarmResponse callAlarm(int member, AlarmRequest request) {
        return MaintenanceGrpc.newBlockingStub(context.load().channel(member))
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                .alarm(request);
    }
}
