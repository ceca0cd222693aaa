package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.option.NodeOptions;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;

/** Node options that carry the member's transport, because jraft has one RPC factory per JVM. */
public final class MemberNodeOptions extends NodeOptions {

    private final long self;
    private final PeerTransport transport;
    private final PeerProgress progress;
    private final PeerCallMeter meter;
    private final InstallSnapshotBackoff snapshots;

    public MemberNodeOptions(
            long self,
            PeerTransport transport,
            PeerProgress progress,
            PeerCallMeter meter,
            InstallSnapshotBackoff snapshots) {
        this.snapshots = snapshots;
        this.self = self;
        this.transport = transport;
        this.progress = progress;
        this.meter = meter;
    }

    long self() {
        return self;
    }

    PeerProgress progress() {
        return progress;
    }

    PeerCallMeter meter() {
        return meter;
    }

    InstallSnapshotBackoff snapshots() {
        return snapshots;
    }

    PeerTransport transport() {
        return transport;
    }
}
