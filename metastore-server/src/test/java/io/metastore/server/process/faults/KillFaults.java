package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** Faults that kill or pause member processes. */
final class KillFaults {

    private final Scene scene;
    private final ClusterLoad load;
    private int killed;

    KillFaults(Scene scene) {
        this.scene = scene;
        this.load = scene.load();
    }

    /** Returns the number of plain SIGKILLs, excluding those that are part of a power cut or corruption. */
    int killed() {
        return killed;
    }

    String kill(FaultStep step, Set<Integer> doomed, int leader) {
        String effect = end(step, doomed);
        if (step.kind() == FaultKind.KILL_LEADER) {
            effect += ", " + scene.awaitOtherLeader(step, leader);
        }
        scene.last(step, doomed);
        scene.restart(step, doomed);
        return effect;
    }

    String killLearner(FaultStep step) {
        ProcessMember learner =
                scene.learners().get(step.which() % scene.learners().size());
        learner.kill();
        killed++;
        String effect = "exit code " + learner.exitCode();
        scene.last(step, Set.of());
        learner.start();
        return effect;
    }

    /** Kills the members without restarting them. */
    String end(FaultStep step, Set<Integer> doomed) {
        scene.kill(doomed);
        killed += doomed.size();
        doomed.forEach(member -> Scene.require(!load.answers(member, true), step, "killed and answers"));
        return "exit codes "
                + doomed.stream().map(i -> scene.member(i).exitCode()).toList();
    }

    String pause(FaultStep step, int victim, int leader) {
        scene.member(victim).pause();
        String effect;
        try {
            Eventually.await(
                    Scene.EFFECT_BOUND, () -> "the process is stopped", () -> stateOf(scene.member(victim)) == 'T');
            Scene.require(!load.answers(victim, true), step, "paused and answers");
            effect = "process state T, no answer";
            if (victim == leader) {
                effect += ", " + scene.awaitOtherLeader(step, leader);
            }
            scene.last(step, Set.of(victim));
        } finally {
            scene.member(victim).resume();
        }
        scene.awaitAllServe(step);
        return effect;
    }

    /** The process state from /proc, such as R (running), S (sleeping) or T (stopped). */
    private static char stateOf(ProcessMember member) throws IOException {
        String stat = Files.readString(Path.of("/proc", Long.toString(member.pid()), "stat"));
        return stat.charAt(stat.lastIndexOf(')') + 2);
    }
}
