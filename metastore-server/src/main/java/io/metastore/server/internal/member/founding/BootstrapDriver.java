package io.metastore.server.internal.member.founding;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.value.UrlEquivalence;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Resume;
import io.metastore.server.internal.member.BootstrapStep.Start;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.storage.cluster.Member;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the steps of {@link BootstrapMachine} until the member starts or exits. It owns the data directory, and
 * writes nothing to it meanwhile. Confined to the starting thread.
 */
public final class BootstrapDriver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BootstrapDriver.class);

    /** How the member starts. A forced one drops all other members. */
    public record Decision(Bootstrap bootstrap, boolean forced) {}

    private final ServerConfig config;
    private final InitialCluster cluster;
    private final BootstrapFlags flags;
    private final BootstrapMachine machine;
    private final BootstrapStep first;
    private final boolean knowsPeers;
    private final boolean emptyInitialMember;
    private DataDirectory data;

    /** Set before the peer port opens. */
    private volatile BooleanSupplier requiresSecret = () -> false;

    private BootstrapDriver(ServerConfig config, DataDirectory data) throws StartException, IOException {
        this.config = config;
        this.data = data;
        this.cluster = Bootstrap.configuredCluster(config, data);
        boolean automatic = config.initialCluster().automatic();
        BootstrapMachine.Disk disk = readDisk();
        this.flags = BootstrapFlags.of(
                config.name(),
                ownUrls(),
                initialMembers(disk),
                automatic,
                !automatic
                        && !config.membership().joinExisting()
                        && !config.peers().listeners().isEmpty(),
                config.membership().forceNewCluster(),
                config.initialCluster().membershipChecks(),
                () -> requiresSecret.getAsBoolean() || config.peers().verifiesCertificates());
        this.knowsPeers = !disk.peers().isEmpty();
        this.machine = new BootstrapMachine(flags, disk);
        this.emptyInitialMember = flags.isInitialMember() && disk.identity() == null && !disk.used();
        BootstrapStep opened = machine.open();
        boolean founds = emptyInitialMember
                && opened instanceof Resume
                && !config.membership().joinExisting();
        this.first = founds && checksBackup() ? machine.waitToFound() : opened;
    }

    /**
     * Locks the data directory.
     *
     * @param onRemoved called if the directory is that of a removed member
     * @throws StartException also if the member must not start on it
     */
    public static BootstrapDriver open(ServerConfig config, Runnable onRemoved) throws StartException, IOException {
        DataDirectory data = DataDirectory.open(config.dataDir());
        try {
            data.logLocation().attach(config.walDir());
            BootstrapDriver driver = new BootstrapDriver(config, data);
            if (driver.first instanceof Exit exit) {
                if (exit.mark() == StopMark.REMOVED) {
                    onRemoved.run();
                }
                LOG.warn(
                        "an earlier start has marked this data directory; metastore inspect prints why file={}",
                        exit.mark().fileIn(data));
                if (config.membership().forceNewCluster() && exit.mark() != StopMark.LOST) {
                    driver.warnOfIgnoredFlag();
                }
                throw exit.failure();
            }
            return driver;
        } catch (StartException | IOException | RuntimeException failure) {
            data.close();
            throw failure;
        }
    }

    /** A member that has served does not query DNS, so its known peers stand in for the discovered ones. */
    private InitialCluster initialMembers(BootstrapMachine.Disk disk) {
        if (!config.discovery().isAsked() || Bootstrap.discovers(config, data)) {
            return cluster;
        }
        Map<String, List<URI>> members = new LinkedHashMap<>(cluster.peerUrlsByName());
        MemberLists.urlsOf(disk.peers()).forEach(url -> members.put(url.getRawAuthority(), List.of(url)));
        return new InitialCluster(members, cluster.token(), false, true);
    }

    /** An initial member is listed under its URLs in {@code --initial-cluster}, which may name its host differently. */
    private List<URI> ownUrls() {
        List<URI> listed = cluster.peerUrlsByName().getOrDefault(config.name(), List.of());
        // It can block on DNS.
        boolean compared = config.initialCluster().automatic()
                || config.membership().forceNewCluster()
                || !(config.membership().joinExisting() || data.hasLog());
        return compared && UrlEquivalence.are(listed, config.advertisePeerUrls()) ? listed : config.advertisePeerUrls();
    }

    private BootstrapMachine.Disk readDisk() throws StartException, IOException {
        // An identity without a log is left by an interrupted start.
        Identity identity = data.isFounded() && (data.hasLog() || !data.marks().isNew()) ? Identity.read(data) : null;
        boolean used = identity == null ? data.hasLog() : !data.marks().isNew() || RaftNode.hasTakenPart(data.raft());
        List<Member> peers = identity == null
                ? List.of()
                : PeerUrlFile.in(config.dataDir(), identity).peers();
        return new BootstrapMachine.Disk(
                identity, used, StopMark.of(data), data.marks().hasSeenForce(), peers);
    }

    /** Whether the member starts on its files as they are, and {@link #decide} polls no peer for that. */
    public boolean resumes() {
        return first.equals(new Resume(false));
    }

    /** Whether neither the flags nor the directory name a peer. The state, which takes longer to open, may still do so. */
    public boolean startsAlone() {
        return (resumes() || (first instanceof Poll && !flags.automatic()))
                && !knowsPeers
                && !config.membership().joinExisting()
                && flags.initial().size() == 1;
    }

    public BootstrapFlags flags() {
        return flags;
    }

    /** The directory can be another after {@link #decide}. */
    public DataDirectory data() {
        return data;
    }

    /** A standby gets its keys from its source. */
    private boolean checksBackup() {
        return config.backup().isPresent() && config.standby().isEmpty() && flags.checks();
    }

    /** Searches the continuous backup in the background, and reports the reason not to found that cluster, or an empty text. */
    public interface BackupSearch {
        Closeable start(long clusterId, Consumer<String> result) throws IOException;
    }

    /** Waits without a timeout, also while the continuous backup has the keys of the cluster that it would found. */
    @SuppressWarnings("try") // the search reports through its callback
    public Decision decide(PollLoop loop, BackupSearch search)
            throws StartException, IOException, InterruptedException {
        if (!checksBackup() || !(emptyInitialMember || first instanceof Poll)) {
            return decide(loop, first);
        }
        machine.backupObjects("reading the backup");
        try (var _ = search.start(flags.clusterId(), machine::backupObjects)) {
            return decide(loop, first);
        }
    }

    private Decision decide(PollLoop loop, BootstrapStep from)
            throws StartException, IOException, InterruptedException {
        requiresSecret = loop.dialer()::requiresSecret;
        if (from instanceof Poll) {
            requireUsableFlags();
            loop.dialer().requireSecret(); // it may join any caller's cluster
        }
        BootstrapStep step = loop.run(from, machine, "waiting to found or join a cluster");
        if (step instanceof Exit exit) {
            exit.mark().store(data, exit.reason());
            throw exit.failure();
        }
        if (!data.isFounded()) {
            Files.deleteIfExists(StopMark.LOST.fileIn(data)); // without an identity, it only forbids founding
        }
        if (step instanceof Start start) {
            return new Decision(prepare(start.bootstrap()), false);
        }
        // A member that crashed before its first vote has no data to force a cluster from.
        boolean hasData = RaftNode.hasTakenPart(data.raft());
        boolean forced = ((Resume) step).force() && hasData;
        if (config.membership().forceNewCluster() && hasData && !forced) {
            warnOfIgnoredFlag();
        }
        try {
            return new Decision(Bootstrap.of(config, cluster, data, loop.dialer()), forced);
        } catch (StartException failure) {
            if (emptyInitialMember && config.membership().joinExisting() && peersWaitToFound(loop)) {
                return decide(loop, machine.waitToFound());
            }
            throw failure;
        }
    }

    /** Whether there is no cluster to join because the other initial members need this one's confirmation. */
    private boolean peersWaitToFound(PollLoop loop) throws InterruptedException {
        Collection<MembersResponse> peers = PeerDiscovery.askAll(
                        loop.dialer(),
                        MemberLists.urlsOf(flags.otherInitialMembers()),
                        MembersRequest.getDefaultInstance(),
                        PollLoop.timeout(config),
                        failure -> {})
                .values();
        return !peers.isEmpty() && peers.stream().allMatch(peer -> peer.getClusterId() == 0);
    }

    /** Creates a member's files in a data directory that is empty and not locked. */
    public interface Restore {
        void run() throws StartException;
    }

    /** Like {@link #decide}, but runs the restore where that would found an empty cluster. */
    public Decision decide(PollLoop loop, BackupSearch search, Restore restore)
            throws StartException, IOException, InterruptedException {
        machine.foundFromBackup();
        // A member whose Raft files are missing is not empty: its state may be the only copy.
        boolean hasData = data.hasLog() || (data.isFounded() && !data.marks().isNew());
        Decision decision = decide(loop, search);
        if (hasData || decision.bootstrap().founders().isEmpty()) {
            LOG.info("the backup is not needed, because this member or its cluster has data dir={}", config.dataDir());
            return decision;
        }
        if (Files.exists(data.state())) {
            LOG.warn("set aside a state without an identity dir={}", data.setAside());
        }
        data.close();
        restore.run();
        data = DataDirectory.open(config.dataDir());
        return new Decision(Bootstrap.of(config, cluster, data, loop.dialer()), false);
    }

    private void warnOfIgnoredFlag() {
        LOG.warn(
                "ignoring --force-new-cluster, which the previous start had too; remove the flag. To force again,"
                        + " delete this file and restart" + flags.checksHint() + " file={}",
                data.marks().forceFile());
    }

    private void requireUsableFlags() throws StartException {
        try {
            if (flags.isInitialMember()) {
                var _ = cluster.requireFounder(config.name(), config.advertisePeerUrls());
            }
        } catch (ConfigException wrong) {
            throw new StartException(String.valueOf(wrong.getMessage()), wrong);
        }
        if (flags.automatic()) {
            Bootstrap.requireServerCertificate(config.peers());
        }
    }

    private Bootstrap prepare(Bootstrap bootstrap) throws IOException, StartException {
        boolean lost = StopMark.of(data) == StopMark.LOST;
        if (data.isFounded() && (lost || (data.hasLog() && !Identity.read(data).equals(bootstrap.identity())))) {
            LOG.warn("set aside the files of a former identity dir={}", data.setAside());
            data.close();
            data = DataDirectory.open(config.dataDir());
        }
        if (bootstrap.founders().isEmpty()) {
            LOG.info(
                    "joining a running cluster member={}",
                    Long.toHexString(bootstrap.identity().memberId()));
        } else {
            LOG.info("no initial member has data; founding a new cluster");
        }
        return bootstrap;
    }

    @Override
    public void close() throws IOException {
        data.close();
    }
}
