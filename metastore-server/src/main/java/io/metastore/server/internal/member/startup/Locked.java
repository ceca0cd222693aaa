package io.metastore.server.internal.member.startup;

import io.metastore.raft.log.LogScan;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.MisplacedRestore;
import io.metastore.server.internal.features.backup.InitialRestore;
import io.metastore.server.internal.features.backup.continuous.write.EarlierBackup;
import io.metastore.server.internal.features.etcdimport.EtcdImport;
import io.metastore.server.internal.member.founding.BootstrapDriver;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.member.peers.SecretKeeper;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.tls.PeerClientTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Phase 1 of a start: the member has locked its data directory, reserved its client ports, and decided whether it
 * resumes, bootstraps or joins a cluster.
 *
 * <p>On disk: the data directory and its lock file exist. An etcd data directory has been imported, and the files of a
 * former identity may have been set aside. Except for an import or a restore, this start has written no identity and no Raft file.
 *
 * @param logScan null if Raft must scan the log itself
 */
record Locked(
        StartContext context,
        BootstrapDriver driver,
        @Nullable LogScan logScan,
        ClientListeners listeners,
        PeerDialer dialer,
        WaitingProbes probes,
        PollLoop polls,
        BootstrapDriver.Decision decision) {
    private static final Logger LOG = LoggerFactory.getLogger(Locked.class);

    /** Runs this phase. A member that needs its peers to decide waits for them without a timeout. */
    static Locked lockDirectory(StartContext context) throws StartException, IOException, InterruptedException {
        ServerConfig config = context.config();
        Closer closer = context.closer();
        MemberThreads threads = context.threads();
        MisplacedRestore.check(config.dataDir(), config.initialCluster().automatic());
        importFromEtcd(config, threads);
        Path backup = context.host().backup();
        if (backup != null) {
            closer.register(DataDirectory.lockForRestore(config.dataDir()));
            InitialRestore.discardInterrupted(config);
        }
        BootstrapDriver driver =
                closer.register(BootstrapDriver.open(config, context.host().onRemoved()));
        driver.data().requireNotReset();
        LogScan logScan = driver.resumes() ? scanLog(context, driver.data()) : null;
        ClientListeners listeners = ClientListeners.reserve(config, closer);
        if (driver.startsAlone()) {
            listeners.clients().listen(); // its clients have no other member to try, and would back off
        }
        PeerDialer dialer = new PeerDialer(
                PeerClientTls.load(config.peers().tls()),
                SecretKeeper.load(config, context.host().peerSecrets(), driver.data()));
        WaitingProbes probes = closer.register(new WaitingProbes());
        closer.register(threads);
        if (!driver.resumes()) {
            probes.start(config, listeners, threads.prefix());
        }
        PollLoop polls = new PollLoop(
                config,
                dialer,
                context.newNameLookupPool(),
                threads.prefix(),
                context.closing()::isDone,
                listeners.clients());
        BootstrapDriver.BackupSearch search = (cluster, result) ->
                new EarlierBackup(config, cluster, backup, threads.factory("backup-search"), result);
        BootstrapDriver.Decision decision = backup == null
                ? driver.decide(polls, search)
                : driver.decide(polls, search, () -> InitialRestore.run(config, backup));
        return new Locked(context, driver, logScan, listeners, dialer, probes, polls, decision);
    }

    /** A large import takes minutes, during which the liveness probe must pass. */
    private static void importFromEtcd(ServerConfig config, MemberThreads threads) throws IOException, StartException {
        try (Closer importing = new Closer()) {
            if (DataDirectory.belongsToEtcd(config.dataDir())) {
                try {
                    ClientListeners listeners = ClientListeners.reserve(config, importing);
                    listeners.clients().close();
                    importing.register(new WaitingProbes()).start(config, listeners, threads.prefix());
                } catch (IOException busy) {
                    // The import reports an etcd that is still running, and the start any other owner of the port.
                    LOG.debug("importing without probes", busy);
                }
            }
            EtcdImport.runIfNeeded(config);
        }
    }

    /** Null if the log can still change: a linked log may not be locked yet. */
    private static @Nullable LogScan scanLog(StartContext context, DataDirectory data) {
        if (Files.isSymbolicLink(data.raft()) || !Files.isDirectory(data.log(), LinkOption.NOFOLLOW_LINKS)) {
            return null;
        }
        LogScan scan = LogScan.start(data.log(), context.threads().factory("log-scan"));
        return context.closer().register(scan);
    }

    /** Serves the liveness probe during a step that can take minutes. Idempotent. */
    void startProbes() throws IOException {
        probes.start(context.config(), listeners, context.threads().prefix());
    }

    /** Releases the metrics ports for the member's own listeners. */
    void stopProbes() {
        probes.close();
    }

    DataDirectory data() {
        return driver.data();
    }
}
