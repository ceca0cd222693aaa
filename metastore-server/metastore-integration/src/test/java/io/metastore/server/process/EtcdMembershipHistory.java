package io.metastore.server.process;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Runs random membership operations on a real etcd cluster, including those that etcd logs and then rejects. */
final class EtcdMembershipHistory implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ByteString KEY = ByteString.copyFromUtf8("migration");
    private static final Pattern REJECTION =
            Pattern.compile("already exist|too many learner|member not found|can only promote a learner member$");
    private static final int MAX_MEMBERS = 4;

    private final Program etcd;
    private final Path directory;
    private final Random random;
    private final List<ProcessMember> created = new ArrayList<>();
    private final Map<Long, ProcessMember> members = new LinkedHashMap<>();
    /** After a URL update, etcd before 3.7 may list a learner as a voter although Raft gives it no vote. */
    private final Set<Long> updatedLearners = new HashSet<>();

    private final ProcessMember first;
    private final ManagedChannel channel;

    EtcdMembershipHistory(Program etcd, Path directory, Random random) {
        this.etcd =
                etcd.withFlags("--strict-reconfig-check=false", "--heartbeat-interval=20", "--election-timeout=300");
        this.directory = directory;
        this.random = random;
        this.first = newMember();
        this.channel = first.channel();
    }

    void run(int steps) throws Exception {
        first.start();
        // A new voter refuses to join before this, and the cluster then has no quorum to decide it.
        Eventually.await(
                TIMEOUT,
                () -> "etcd has decided its cluster version",
                () -> !LocalCluster.get(first.endpoint(), "/version").contains("not_decided"));
        members.put(list().get(0).getID(), first);
        add(true);
        for (int step = 0; step < steps; step++) {
            List<Long> ids = List.copyOf(members.keySet());
            long id = ids.get(random.nextBoolean() ? ids.size() - 1 : random.nextInt(ids.size()));
            switch (random.nextInt(11)) {
                case 0, 1 -> add(true);
                case 2 -> add(false);
                case 3, 4 -> promote(id);
                case 5 ->
                    update(
                            id,
                            url(id).contains("localhost")
                                    ? members.get(id).peerUrl()
                                    : url(id).replace("127.0.0.1", "localhost"));
                case 6 ->
                    update(
                            id,
                            members.get(id).peerUrl(),
                            "http://localhost:" + members.get(id).peerPort());
                case 7 -> update(id, url(ids.get(0)));
                case 8 -> requestAdd(members.get(id), url(id), false);
                case 9 -> remove(id);
                default -> restart(id);
            }
        }
        sync();
    }

    /** Returns the members that it stopped. The likely leader stops last, and so waits for no leadership transfer. */
    List<ProcessMember> stop() {
        channel.shutdownNow();
        List<ProcessMember> stopped = Lists.reverse(running());
        stopped.forEach(ProcessMember::stop);
        return stopped;
    }

    private List<ProcessMember> running() {
        return members.values().stream().filter(ProcessMember::isAlive).toList();
    }

    /** Returns etcd's member list in the format of {@code check-import}. */
    List<String> memberList() {
        return list().stream()
                .map(member -> String.join(
                        ", ",
                        Long.toHexString(member.getID()),
                        member.getIsLearner() || updatedLearners.contains(member.getID()) ? "learner" : "voter",
                        member.getName(),
                        String.join(",", member.getPeerURLsList())))
                .toList();
    }

    private void add(boolean learner) throws Exception {
        if (members.size() == MAX_MEMBERS) {
            return;
        }
        ProcessMember added = newMember();
        requestAdd(added, added.peerUrl(), learner);
        List<Member> listed = list();
        listed.stream()
                .filter(member -> member.getPeerURLsList().contains(added.peerUrl()))
                .forEach(member -> members.put(member.getID(), added));
        if (members.containsValue(added) && (!learner || random.nextInt(4) > 0)) {
            String initialCluster = listed.stream()
                    .flatMap(member -> member.getPeerURLsList().stream()
                            .map(url -> members.get(member.getID()).memberName() + "=" + url))
                    .collect(joining(","));
            // etcd exits if it asks a peer that has not applied the change yet.
            Eventually.answer(
                    TIMEOUT, () -> added.inCluster(initialCluster, "existing").start());
        }
    }

    private void requestAdd(ProcessMember member, String url, boolean learner) throws Exception {
        request(
                learner ? "add learner" : "add voter",
                member,
                () -> cluster().memberAdd(Requests.addMember(url, learner)));
    }

    private void promote(long id) throws Exception {
        ProcessMember member = members.get(id);
        if (member.isAlive()) {
            boolean listedAsLearner = isListedAsLearner(id);
            request(
                    "promote",
                    member,
                    () -> cluster()
                            .memberPromote(
                                    MemberPromoteRequest.newBuilder().setID(id).build()));
            if (listedAsLearner) {
                updatedLearners.remove(id);
            }
        }
    }

    private void update(long id, String... urls) throws Exception {
        ProcessMember member = members.get(id);
        if (isListedAsLearner(id)) {
            updatedLearners.add(id);
        }
        request(
                "update",
                member,
                () -> cluster()
                        .memberUpdate(MemberUpdateRequest.newBuilder()
                                .setID(id)
                                .addAllPeerURLs(List.of(urls))
                                .build()));
    }

    private void remove(long id) throws Exception {
        ProcessMember member = members.get(id);
        if (member != first) {
            request(
                    "remove",
                    member,
                    () -> cluster()
                            .memberRemove(
                                    MemberRemoveRequest.newBuilder().setID(id).build()));
            members.remove(id).close();
        }
    }

    private void restart(long id) throws Exception {
        ProcessMember member = members.get(id);
        if (member.isAlive() && member != first) {
            sync();
            System.out.println("restart " + member.memberName());
            member.stop();
            member.start();
        }
    }

    /** Retries until etcd accepts the request or rejects it permanently. */
    private void request(String name, ProcessMember member, Runnable call) throws Exception {
        sync();
        String outcome = Eventually.answer(TIMEOUT, () -> {
            try {
                call.run();
                return "accepted";
            } catch (StatusRuntimeException failure) {
                if (!REJECTION.matcher(failure.getMessage()).find()) {
                    throw failure;
                }
                return failure.getMessage();
            }
        });
        System.out.println(name + " " + member.memberName() + ": " + outcome);
    }

    /** Puts a key, as the migration guide says, and waits until every running member has applied it. */
    private void sync() throws Exception {
        long revision = Eventually.answer(
                TIMEOUT,
                () -> kv(channel)
                        .put(PutRequest.newBuilder().setKey(KEY).build())
                        .getHeader()
                        .getRevision());
        RangeRequest read = RangeRequest.newBuilder()
                .setKey(KEY)
                .setRevision(revision)
                .setSerializable(true)
                .build();
        for (ProcessMember member : running()) {
            ManagedChannel local = member.channel();
            try {
                Eventually.answer(TIMEOUT, () -> kv(local).range(read));
            } finally {
                local.shutdownNow();
            }
        }
    }

    private boolean isListedAsLearner(long id) throws Exception {
        sync();
        return list().stream().anyMatch(member -> member.getID() == id && member.getIsLearner());
    }

    /** Returns the member's listed URL on which it listens. */
    private String url(long id) {
        return list().stream()
                .flatMap(member -> member.getPeerURLsList().stream())
                .filter(url -> url.endsWith(":" + members.get(id).peerPort()))
                .findFirst()
                .orElseThrow();
    }

    private List<Member> list() {
        return cluster().memberList(MemberListRequest.getDefaultInstance()).getMembersList();
    }

    private ClusterGrpc.ClusterBlockingStub cluster() {
        return ClusterGrpc.newBlockingStub(channel).withWaitForReady().withDeadlineAfter(10, TimeUnit.SECONDS);
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel to) {
        return KVGrpc.newBlockingStub(to).withDeadlineAfter(3, TimeUnit.SECONDS);
    }

    /** Members snapshot at different intervals, so each directory splits the history differently. */
    private ProcessMember newMember() {
        String name = "m" + created.size();
        int snapshotCount = created.size() % 2 == 0 ? 10_000 : 3 + random.nextInt(20);
        ProcessMember member = new ProcessMember(
                        etcd.withFlags("--snapshot-count=" + snapshotCount), directory.resolve(name))
                .named(name);
        created.add(member);
        return member;
    }

    @Override
    public void close() {
        channel.shutdownNow();
        created.forEach(ProcessMember::close);
    }
}
