package io.metastore.server.internal.member;

import io.metastore.raft.internal.storage.VoterMarks;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.copies.Placement;
import io.metastore.server.internal.member.founding.BootstrapMachine;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.member.running.DataLossDetector;
import io.metastore.server.internal.member.running.RunningMachine;
import io.metastore.server.internal.net.peer.ClusterKey;
import io.metastore.server.internal.net.peer.Handshake;
import io.metastore.server.internal.net.peer.KeyExchange;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** A pod or a machine in {@link SimulatedPods}: its arguments, its volume and its process. */
final class SimulatedPod {
    private static final Map<List<Object>, BootstrapFlags> FLAGS = new ConcurrentHashMap<>();

    private static final List<URI> DEFAULT_URLS = List.of(URI.create("http://localhost:2380"));

    static final int NO_SECRET = 0;

    /** {@code --initial-cluster-state}. */
    enum InitialState {
        NEW,
        EXISTING,
        AUTO
    }

    static final class Volume {
        Identity identity;
        /** Null until the member has received an entry. */
        SimulatedLog log;
        /** Its peers until then. */
        Bootstrap bootstrap;

        /** Null until the member has stored a history ID. */
        TimelineClaim historyFile;

        /** Null until it has shared one with a peer. */
        ClusterKey key;

        StopMark mark = StopMark.NONE;
        List<Member> former = List.of();

        /** See {@link PeerUrlFile#soleFounder}. */
        List<Member> soleFounder = List.of();

        VoterMarks.Report marks = VoterMarks.Report.of(VoterMarks.Position.NONE);

        /** Whether it was restored, and no member has run on it since. */
        boolean restored;

        boolean served;
        boolean flagSeen;
        boolean toldOfRemoval;
        /** Whether the member stopped while its cluster had no writes, or had just been founded by it alone. */
        boolean expendable;

        /** The mark of a force belongs to its place, so the copy lacks it. */
        Volume copy() {
            Volume copy = new Volume();
            copy.identity = identity;
            copy.log = log;
            copy.historyFile = historyFile;
            copy.key = key;
            copy.bootstrap = bootstrap;
            copy.mark = mark;
            copy.former = former;
            copy.soleFounder = soleFounder;
            copy.marks = marks;
            copy.served = served;
            copy.expendable = expendable;
            return copy;
        }

        List<Member> members() {
            return log != null ? log.members() : bootstrap == null ? List.of() : bootstrap.contacts();
        }

        Set<Long> writes() {
            return log == null ? Set.of() : log.writes();
        }

        BootstrapMachine.Disk disk() {
            List<Member> peers = members().stream()
                    .filter(member -> member.id() != identity.memberId())
                    .toList();
            return new BootstrapMachine.Disk(identity, log != null, mark, flagSeen, peers);
        }
    }

    /** One start of the pod's container. */
    static final class Process {
        BootstrapFlags flags;
        /** The rules that poll until the member runs: the machine, and then the placement. */
        PollLoop.Rules starting;
        /** Null once the member runs. */
        BootstrapStep.Poll poll;

        boolean forces;
        /** Whether the state has all entries of the log. The memory engine needs a leader for that. */
        boolean replayed;
        /** Whether it is a cluster of one that runs at other URLs than its list has. */
        boolean displaced;

        Handshake handshake;
        KeyExchange keys;
        Seat seat;
        SimulatedHistory history;
        SimulatedHost host;
        RunningMachine machine;
        VoterMarks marks;
        /** The steps of the machine that are not carried out yet. */
        final List<BootstrapStep> decisions = new ArrayList<>();

        /** Whether it was provisional when it decided to exit. A server can join later in that round, before it has exited. */
        boolean provisionalAtDecision;

        long runningSince;
        boolean startedEmpty;
        /** 0 until it serves clients. */
        long servingSince;

        SimulatedPod leader;
        /** The servers that have accepted its calls, by member ID. */
        final Map<Long, SimulatedPod> links = new TreeMap<>();
        /** The URLs that accepted callers have sent, which it dials too. */
        final Map<Long, List<URI>> announced = new TreeMap<>();

        boolean hasNewCaller;
        final Set<Long> otherHistories = new HashSet<>();
    }

    final String namespace;
    final int ordinal;
    URI url;
    final List<Volume> detached = new ArrayList<>();
    /** The directories that the member itself has renamed. */
    final List<Volume> setAside = new ArrayList<>();

    Volume volume = new Volume();
    int address;

    /** The chart's value from which the pod was rendered. */
    int replicas;

    /** The namespace whose pods its {@code --initial-cluster} lists. A copy may keep the flag of its original. */
    String listedNamespace;

    /** Its {@code --initial-cluster}; null for that of the chart. */
    Map<String, List<URI>> initialMembers;

    InitialState state = InitialState.AUTO;
    /** A second URL in {@code --initial-advertise-peer-urls}, or null. */
    URI alsoAdvertised;
    /** Whether it starts without the {@code --initial-*} flags. */
    boolean dropsInitialFlags;
    /** Whether its host resolves its own name to a loopback address, where it does not listen. */
    boolean resolvesItselfLocally;

    /** Its peer secret. Only pods with the same one can talk. */
    int secret = 1;

    boolean memoryEngine;
    boolean checks = true;
    boolean forceFlag;
    boolean forcedOnPurpose;

    /** Whether the kubelet restarts it. */
    boolean scheduled;

    /** Null while it is stopped. */
    Process process;

    BootstrapStep.Exit lastExit;

    SimulatedPod(String namespace, int ordinal) {
        this.namespace = namespace;
        this.ordinal = ordinal;
        this.listedNamespace = namespace;
        this.url = urlOf(ordinal);
    }

    /** Every namespace uses the same names and the default token, as the chart does.  */
    BootstrapFlags flags() {
        if (dropsInitialFlags) {
            return BootstrapFlags.of(
                    name(),
                    DEFAULT_URLS,
                    new InitialCluster(Map.of(name(), DEFAULT_URLS), "etcd-cluster", false, true),
                    false,
                    true,
                    forceFlag,
                    checks,
                    this::hasSecret);
        }
        if (initialMembers != null) {
            InitialCluster cluster = new InitialCluster(initialMembers, "etcd-cluster", false, true);
            return BootstrapFlags.of(
                    name(),
                    advertised(),
                    cluster,
                    state == InitialState.AUTO,
                    state == InitialState.NEW,
                    forceFlag,
                    checks,
                    this::hasSecret);
        }
        return FLAGS.computeIfAbsent(
                List.of(url, listedNamespace, replicas, forceFlag),
                key -> BootstrapFlags.of(
                        name(),
                        List.of(url),
                        initialCluster(replicas, "etcd-cluster"),
                        true,
                        false,
                        forceFlag,
                        true,
                        () -> true));
    }

    private boolean hasSecret() {
        return secret != NO_SECRET;
    }

    Placement.Flagged flagged() {
        return dropsInitialFlags
                ? new Placement.Flagged(List.of(listenUrl()), List.of(), DEFAULT_URLS, List.of(listenUrl()))
                : new Placement.Flagged(advertised(), advertised(), advertised(), List.of());
    }

    URI listenUrl() {
        return URI.create("http://10.0.0." + address + ":2380");
    }

    private List<URI> advertised() {
        return alsoAdvertised == null ? List.of(url) : List.of(url, alsoAdvertised);
    }

    /** The state after the last applied entry; null if there is none. */
    SimulatedLog applied() {
        return memoryEngine && !process.replayed ? null : volume.log;
    }

    /** The report that {@code PlacementDriver} reads from the directory. */
    MemberReport stored() {
        return MemberReport.of(process.flags
                .describe(id(), flagged().urls())
                .setClusterId(volume.identity.clusterId())
                .addAllMembers(MemberReport.encode(PeerUrlFile.withVotes(volume.members())))
                .addAllFormerMembers(MemberReport.encode(volume.former))
                .setAppliedIndex(applied() == null ? 0 : applied().index())
                .setHistory(MemberReport.encode(volume.historyFile))
                .build());
    }

    InitialCluster initialCluster(int size, String token) {
        Map<String, List<URI>> members = new LinkedHashMap<>();
        for (int i = 0; i < size; i++) {
            members.put("pod-" + i, List.of(urlOf(i)));
        }
        return new InitialCluster(members, token, true, true);
    }

    private URI urlOf(int number) {
        return URI.create("http://pod-" + number + "." + listedNamespace + ":2380");
    }

    String name() {
        return "pod-" + ordinal;
    }

    long id() {
        return volume.identity.memberId();
    }

    boolean runs() {
        return process != null && process.poll == null;
    }

    boolean waits() {
        return process != null && process.poll != null && process.starting instanceof BootstrapMachine;
    }

    boolean serves() {
        return runs() && process.servingSince > 0 && process.leader != null;
    }

    boolean isWritable() {
        return serves() && !volume.log.alarmed();
    }

    boolean isYoungAndAlone(long now) {
        return foundedAlone()
                && process.startedEmpty
                && now - process.runningSince < DataLossDetector.YOUNG.toMillis()
                && volume.members().size() == 1;
    }

    boolean foundedAlone() {
        return volume.bootstrap != null && volume.bootstrap.founders().size() == 1;
    }

    boolean isProvisional(long now) {
        return volume.writes().isEmpty() || isYoungAndAlone(now);
    }

    boolean isAt(Member member) {
        return member.peerUrls().get(0).equals(url.toString());
    }

    boolean lists(SimulatedPod other) {
        return volume.members().stream().anyMatch(other::isAt);
    }

    @Override
    public int hashCode() {
        return toString().hashCode(); // for a repeatable order in sets
    }

    @Override
    public boolean equals(Object other) {
        return this == other;
    }

    @Override
    public String toString() {
        return name() + "." + namespace;
    }
}
