package io.metastore.server.internal.member.startup;

import io.metastore.raft.FatalHandler;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.engine.KvEngine;
import java.io.IOException;
import java.net.URI;
import java.util.List;

/**
 * Phase 7 of a start, the last: the member serves clients.
 *
 * <p>On disk, in addition to {@link CaughtUp}: the memory engine has replaced a RocksDB state by a Raft snapshot, and
 * clients' writes reach the log. From here on, an upgraded member may raise the feature level in
 * {@code member/identity}, which locks out the previous release.
 */
final class Serving {
    private Serving() {}

    /** Runs this phase. */
    static RunningMember acceptClients(CaughtUp caughtUp) throws StartException, IOException, InterruptedException {
        Prepared prepared = caughtUp.prepared();
        StartContext context = prepared.context();
        MemberThreads threads = context.threads();
        Opened opened = prepared.opened();
        Identified identified = prepared.identified();
        Replica replica = prepared.replica();
        BackgroundServices background = prepared.background();

        identified.exits().compareBeforeServing();
        if (opened.locked().dialer().secret() == null) {
            // Not earlier, or a start that lacks the secret by mistake would let the next one allow plaintext.
            opened.data().marks().noteRequiresSecret(false);
        }
        identified.joins().start(replica, background.membership(), threads.pool("join", 1, 1));
        prepared.standby().start(opened.instrumentation().metrics());
        MemoryEngineSwitch.finish(opened.data(), opened.engine(), replica.raft());
        background.startUpkeep(
                context.config(), threads, replica, prepared.disk(), prepared.heap(), identified.hashes());
        background.voter().tick();
        caughtUp.awaitSecondVoter();
        RunningMember member = listen(caughtUp);
        identified.exits().serving();
        // Only a release that has managed to serve may lock out the previous one.
        prepared.levels().start(threads, context.fatal());
        threads.repeat(background.priority().interval(), background.priority()::tick);
        prepared.refreshMetrics().run();
        // Registered last, so it is the first step of a shutdown.
        context.closer().register(() -> beginShutdown(context.host(), opened.engine(), background));
        return member;
    }

    /** Opens the client listeners. Until now corruption and data loss fail the start; from now on they are fatal errors. */
    private static RunningMember listen(CaughtUp caughtUp) throws StartException, IOException, InterruptedException {
        Prepared prepared = caughtUp.prepared();
        StartContext context = prepared.context();
        ServerConfig config = context.config();
        MemberThreads threads = context.threads();
        FatalHandler fatal = context.fatal();
        prepared.opened().engine().onDamage(corruption -> fatal.fatal("the state is damaged", corruption));
        RunningMember member = prepared.front()
                .serve(config, prepared.replica(), threads, context.closing()::isCompletedExceptionally);
        List<URI> reachable = BoundPorts.in(config.advertiseClientUrls(), member.addresses());
        if (!reachable.equals(config.advertiseClientUrls())) {
            caughtUp.publish(reachable, List.of());
        }
        var _ = context.exit()
                .thenAcceptAsync(
                        reason -> fatal.fatal("this member cannot stay in its cluster", reason), threads.admin());
        return member;
    }

    private static void beginShutdown(HostHooks host, KvEngine engine, BackgroundServices background) {
        background.priority().stop();
        if (host.faults().isKilled()) {
            engine.abandon();
        } else {
            background.handover().handOver();
        }
    }
}
