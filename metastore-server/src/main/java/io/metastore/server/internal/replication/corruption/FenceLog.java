package io.metastore.server.internal.replication.corruption;

import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a standby's fence when it changes, and every minute while it lasts. Confined to the maintenance thread. */
public final class FenceLog {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(FenceLog.class);
    private static final int TICKS_PER_REMINDER = 60;

    private final StateMachine state;
    private FenceStatus logged = FenceStatus.NONE;
    private int silentTicks;

    public FenceLog(StateMachine state) {
        this.state = state;
    }

    public void tick() {
        FenceStatus status = FenceStatus.of(state);
        if (status == logged && (status == FenceStatus.NONE || ++silentTicks < TICKS_PER_REMINDER)) {
            return;
        }
        if (status == FenceStatus.NONE) {
            LOG.warn(
                    "the fence was lifted; if its standby was promoted, only one of the two clusters may keep running");
        } else {
            LOG.warn("refusing writes: {}", status.advice());
        }
        logged = status;
        silentTicks = 0;
    }
}
