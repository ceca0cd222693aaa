package io.metastore.server.internal.member.startup;

import io.grpc.Channel;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.auth.Tokens;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.Scrapes;
import io.metastore.server.internal.features.console.Console;
import io.metastore.server.internal.features.diagnostics.sampling.Traffic;
import io.metastore.server.internal.features.diagnostics.stats.StatsEndpoint;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.PeerStatus;
import io.metastore.server.internal.replication.cluster.PriorityKeeper;
import io.metastore.server.internal.replication.lease.LeaderLeases;
import io.metastore.server.internal.services.gateway.Gateway;
import io.metastore.server.internal.services.grpc.GrpcServer;
import io.metastore.server.internal.services.grpc.Services;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Logouts;
import io.metastore.server.internal.services.http.Health;
import io.metastore.server.internal.services.http.HttpEndpoint;
import io.metastore.server.internal.services.http.OriginPolicy;
import io.metastore.storage.mvcc.PrefixReader;
import org.jspecify.annotations.Nullable;

/** Builds the HTTP side of a member's listeners: probes, metrics, the JSON gateway, statistics and the console. */
record HttpFrontFactory(
        ServerConfig config,
        Replica replica,
        Access access,
        Tokens tokens,
        LeaderLeases leases,
        PriorityKeeper priority,
        MemberThreads threads,
        Metrics metrics) {
    private static final int SCRAPE_QUEUE = 10_000;
    private static final int CONSOLE_QUEUE = 256;

    GrpcServer.Front build(
            ClientListeners listeners,
            SchedulerLanes lanes,
            Health health,
            Channel loopback,
            MemoryAccount account,
            @Nullable Traffic traffic) {
        Scrapes scrapes = new Scrapes(metrics, threads.pool("scrape", 1, SCRAPE_QUEUE));
        Gateway gateway =
                new Gateway(loopback, Services.maxMessageBytes(config), Services.transportLimitBytes(config), account);
        StatsEndpoint stats = new StatsEndpoint(
                access, new PrefixReader(replica.state().store(), System::nanoTime), traffic, threads.admin());
        OriginPolicy origins = new OriginPolicy(config.http(), config.advertiseClientUrls());
        HttpEndpoint http = HttpEndpoint.ofClients(
                health, origins, config.http().gateway() ? gateway::newHandler : null, stats, scrapes::text);
        PeerStatus peerStatus = new PeerStatus(
                replica,
                () -> metrics.gaugeValue("metastore_backup_age_seconds"),
                priority::candidacy,
                threads.pool("peer-status", 1, CONSOLE_QUEUE));
        if (config.http().console()) {
            Console.Sources sources = new Console.Sources(replica, peerStatus, leases, scrapes, traffic);
            http = http.with(new Console(
                    sources,
                    access,
                    new Logouts(replica.state().auth(), tokens, replica.proposer()::submit),
                    gateway,
                    threads.pool("console", 2, CONSOLE_QUEUE),
                    config.http().consoleReadOnly()));
        }
        return new GrpcServer.Front(
                listeners.tls(), lanes.handshakes(), http, HttpEndpoint.ofMetrics(health, origins, scrapes::text));
    }
}
