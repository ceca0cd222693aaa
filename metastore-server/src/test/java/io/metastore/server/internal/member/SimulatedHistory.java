package io.metastore.server.internal.member;

import io.metastore.api.log.History;
import io.metastore.server.internal.member.timeline.TimelineKeeper;
import io.metastore.server.internal.net.peer.TimelineClaim;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/** Connects the real {@link TimelineKeeper} of a pod to the simulation, as {@code TimelineDriver} does in a server. */
final class SimulatedHistory implements TimelineKeeper.Host {
    private final SimulatedPods world;
    private final SimulatedPod pod;
    final TimelineKeeper keeper;

    SimulatedHistory(SimulatedPods world, SimulatedPod pod) {
        this.world = world;
        this.pod = pod;
        SimulatedPod.Volume volume = pod.volume;
        boolean founder =
                volume.bootstrap != null && !volume.bootstrap.founders().isEmpty();
        var start = new TimelineKeeper.Start(founder, volume.log == null, true, false, pod.process.forces);
        this.keeper = world.fault.historyKeeper(this, start, start.hasValidFile() ? volume.historyFile : null);
    }

    /** The leader replicates at once, so a member that gets an entry has caught up. */
    void replicated() {
        keeper.caughtUp();
        try {
            if (!keeper.isSettled()) {
                var unused = keeper.follow(Optional::empty);
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    @Override
    public TimelineKeeper.Applied applied() {
        History history = pod.applied() == null ? null : pod.applied().history();
        return new TimelineKeeper.Applied(history, true, true);
    }

    @Override
    public boolean isJoining() {
        return pod.volume.log == null && pod.volume.bootstrap.founders().isEmpty();
    }

    @Override
    public long revision() {
        return pod.applied() == null ? 1 : 1 + pod.applied().writes().size();
    }

    @Override
    public long randomId() {
        return world.newId();
    }

    @Override
    public long epochSeconds() {
        return world.now / 1000;
    }

    @Override
    public void write(TimelineClaim claim) {
        pod.volume.historyFile = claim;
    }
}
