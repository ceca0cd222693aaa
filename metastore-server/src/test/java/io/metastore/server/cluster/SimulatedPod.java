package io.metastore.server.cluster;

import io.metastore.api.log.History;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.data.Identity;
import io.metastore.server.data.StopMark;
import io.metastore.server.peer.ClusterIdentityClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A pod of the chart in {@link SimulatedPods}: its arguments, its volume and its process. */
final class SimulatedPod {
    private static final Map<List<Object>, BootstrapFlags> FLAGS = new ConcurrentHashMap<>();

    /** Earlier releases only run on existing data, and their responses lack fields. */
    enum Release {
        WITHOUT_AUTO,
        PREVIOUS,
        CURRENT
    }

    /** The replicated state after an entry. */
    record Log(
            String namespace,
            ClusterIdentityClaim claim,
            long index,
            List<Member> members,
            Set<Long> removed,
            int writes) {
        static Log first(String namespace, long historyId, List<Member> members, int writes) {
            History history = History.newBuilder()
                    .setId(historyId)
                    .setGeneration(1)
                    .setRestoredRevision(writes)
                    .build();
            return new Log(namespace, new ClusterIdentityClaim(history, true), 1, members, Set.of(), writes);
        }

        long historyId() {
            return claim.history().getId();
        }

        Optional<Member> find(long id) {
            return members.stream().filter(member -> member.id() == id).findFirst();
        }

        List<Member> voters() {
            return members.stream().filter(member -> !member.learner()).toList();
        }

        Log write() {
            return new Log(namespace, claim, index + 1, members, removed, writes + 1);
        }

        Log put(Member member) {
            List<Member> next = new ArrayList<>(members);
            next.removeIf(listed -> listed.id() == member.id());
            next.add(member);
            return new Log(namespace, claim, index + 1, next, removed, writes);
        }

        Log remove(long id) {
            Set<Long> gone = new HashSet<>(removed);
            gone.add(id);
            List<Member> rest =
                    members.stream().filter(member -> member.id() != id).toList();
            return new Log(namespace, claim, index + 1, rest, gone, writes);
        }

        Log force(Member survivor, long historyId) {
            Log alone = put(survivor.promoted());
            for (Member member : members) {
                alone = member.id() == survivor.id() ? alone : alone.remove(member.id());
            }
            History history = History.newBuilder()
                    .setId(historyId)
                    .setGeneration(historyId)
                    .setForcedFrom(ClusterIdentityClaim.firstId(claim.history()))
                    .build();
            return new Log(
                    namespace,
                    new ClusterIdentityClaim(history, true),
                    alone.index,
                    alone.members,
                    alone.removed,
                    writes);
        }
    }

    static final class Volume {
        Identity identity;

        /** Null until the member has received an entry. */
        Log log;

        /** Its peers until then. */
        Bootstrap bootstrap;

        StopMark mark = StopMark.NONE;
        boolean served;
        boolean flagSeen;
        boolean toldOfRemoval;
        List<Long> service = List.of();
        long stoppedAt;

        List<Member> members() {
            return log != null ? log.members() : bootstrap == null ? List.of() : bootstrap.contacts();
        }

        BootstrapMachine.Disk disk(long now) {
            List<Member> peers = members().stream()
                    .filter(member -> member.id() != identity.memberId())
                    .toList();
            return new BootstrapMachine.Disk(
                    identity, log != null, mark, flagSeen, peers, new ServiceRecord(service, stoppedAt).earlier(now));
        }
    }

    /** One start of the pod's container. */
    static final class Process {
        BootstrapFlags flags;
        BootstrapMachine machine;

        /** Null once the member runs. */
        BootstrapStep.Poll poll;

        long runningSince;
        boolean startedEmpty;
        boolean serving;
        SimulatedPod leader;
        final Set<SimulatedPod> links = new HashSet<>();
        final Set<Long> otherHistories = new HashSet<>();
    }

    final String namespace;
    final int ordinal;
    final URI url;
    final List<Volume> detached = new ArrayList<>();
    Volume volume = new Volume();
    Release release = Release.CURRENT;
    int address;

    /** The chart's value from which the pod was rendered. */
    int replicas;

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
        this.url = urlOf(ordinal);
    }

    /** Every namespace uses the same names and the default token, as the chart does. */
    BootstrapFlags flags() {
        return FLAGS.computeIfAbsent(
                List.of(url, replicas, forceFlag),
                key -> BootstrapFlags.of(
                        name(), List.of(url), initialCluster(replicas, "etcd-cluster"), true, forceFlag));
    }

    InitialCluster initialCluster(int size, String token) {
        Map<String, List<URI>> members = new LinkedHashMap<>();
        for (int i = 0; i < size; i++) {
            members.put("pod-" + i, List.of(urlOf(i)));
        }
        return new InitialCluster(members, token, true);
    }

    private URI urlOf(int number) {
        return URI.create("http://pod-" + number + "." + namespace + ":2380");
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
        return process != null && process.machine.state() != BootstrapMachine.State.FORCING && process.poll != null;
    }

    boolean isWritable() {
        return runs() && process.serving && process.leader != null;
    }

    boolean isAt(Member member) {
        return member.peerUrls().get(0).equals(url.toString());
    }

    boolean lists(SimulatedPod other) {
        return volume.members().stream().anyMatch(other::isAt);
    }

    @Override
    public int hashCode() {
        return url.toString().hashCode(); // for a repeatable order in sets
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
