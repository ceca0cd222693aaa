package io.metastore.server.internal.member.startup;

import io.metastore.raft.RaftStartException;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import java.io.IOException;
import java.util.concurrent.ExecutionException;

/**
 * Starts one member. The order of the phases guards safety, so each phase can only be created from the one before it.
 * Each phase's class says which files the member may have written by then.
 */
final class MemberStarter {
    private final StartContext context;

    /**
     * @param closer receives every resource as soon as it is open, so that a failed start can release it
     */
    MemberStarter(ServerConfig config, HostHooks host, Closer closer) {
        this.context = new StartContext(config, host, closer);
    }

    /** Starts the member and returns when it serves clients. */
    RunningMember build()
            throws StartException, IOException, RaftStartException, ExecutionException, InterruptedException {
        FlagChecks.run(context.config(), context.host().peerSecrets());
        Locked locked = Locked.lockDirectory(context);
        Opened opened = Opened.openStorage(locked);
        Identified identified = Identified.storeIdentity(opened);
        Replicating replicating = Replicating.startRaft(identified);
        Prepared prepared = Prepared.buildServices(replicating);
        CaughtUp caughtUp = CaughtUp.catchUp(prepared);
        return Serving.acceptClients(caughtUp);
    }
}
