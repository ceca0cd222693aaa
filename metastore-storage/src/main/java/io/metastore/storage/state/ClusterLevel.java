package io.metastore.storage.state;

import io.metastore.storage.cluster.FeatureLevel;

/** The {@link FeatureLevel} that a cluster uses. */
public final class ClusterLevel {
    private ClusterLevel() {}

    /** All members of a standby have applied its commands, so they support them even before they have a profile. */
    public static int of(StateMachine state) {
        return Math.max(
                state.members().levels().level(),
                state.standby().getActive() ? FeatureLevel.STANDBY : FeatureLevel.INITIAL);
    }
}
