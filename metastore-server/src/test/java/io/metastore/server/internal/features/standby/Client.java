package io.metastore.server.internal.features.standby;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseStatus;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.api.standby.StandbyStatusRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallTimer;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.FailoverRouter;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Login;
import io.metastore.internal.remote.SnapshotDownload;
import io.metastore.server.internal.features.standby.command.StandbyCommand;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.bolt.BoltFile;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;

/** A blocking client with failover. It logs in as root once auth is enabled. */
final class Client implements AutoCloseable {
    static final String PASSWORD = LocalCluster.ROOT_PASSWORD;
    static final Duration BOUND = Duration.ofSeconds(60);

    private final CallTimer timer = new CallTimer(Thread::new);
    private final FailoverRouter router;
    private final Invoker invoker;
    private final String endpoints;

    record Output(int exitCode, String text) {}

    Client(List<String> urls) {
        endpoints = String.join(",", urls);
        router = FailoverRouter.start(
                urls.stream().map(url -> Endpoint.parse(url, false)).toList(),
                ClientTls.ofPem(null, null, null),
                timer.executor());
        invoker = new Invoker(router, timer, new Login("root", PASSWORD), Duration.ofSeconds(20));
    }

    <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        try {
            return invoker.call(method, request).join();
        } catch (CompletionException failure) {
            throw CallException.from(failure);
        }
    }

    long put(String key, String value) {
        return put(putOf(key, value));
    }

    long put(PutRequest.Builder put) {
        return call(KVGrpc.getPutMethod(), put.build()).getHeader().getRevision();
    }

    RangeResponse all(boolean serializable) {
        return call(
                KVGrpc.getRangeMethod(),
                RangeRequest.newBuilder()
                        .setKey(Source.LOWEST_KEY)
                        .setRangeEnd(Source.LOWEST_KEY)
                        .setSerializable(serializable)
                        .build());
    }

    List<String> keys(boolean serializable) {
        return all(serializable).getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8())
                .toList();
    }

    long revision() {
        return call(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder().setKey(Source.LOWEST_KEY).build())
                .getHeader()
                .getRevision();
    }

    void compact(long revision) {
        call(KVGrpc.getCompactMethod(), Requests.compact(revision, false));
    }

    long grant(long ttl) {
        return call(LeaseGrpc.getLeaseGrantMethod(), Requests.grant(0, ttl)).getID();
    }

    void addUser(String name, String password, String role) {
        call(
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName(role).build());
        call(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setPassword(password)
                        .setOptions(UserAddOptions.getDefaultInstance())
                        .build());
        call(AuthGrpc.getUserGrantRoleMethod(), Requests.grantRole(name, role));
    }

    void enableAuth() {
        addUser("root", PASSWORD, "root");
        call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    List<AlarmMember> alarms() {
        return call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
                .getAlarmsList();
    }

    void alarm(AlarmAction action, AlarmType type, long member) {
        call(MaintenanceGrpc.getAlarmMethod(), Requests.alarm(action, type, member));
    }

    void disarm() {
        alarms().forEach(alarm -> alarm(AlarmAction.DEACTIVATE, alarm.getAlarm(), alarm.getMemberID()));
    }

    StandbyStatusResponse status() {
        return call(StandbyGrpc.getStatusMethod(), StandbyStatusRequest.getDefaultInstance());
    }

    void await(Predicate<StandbyStatusResponse> condition) {
        Eventually.await(BOUND, () -> "the expected status, but found " + status(), () -> condition.test(status()));
    }

    void awaitVerified(long revision) {
        await(status ->
                status.getState() == StandbyStatusResponse.State.FOLLOWING && status.getVerifiedRevision() >= revision);
    }

    /** Runs {@code metastore standby}. */
    Output command(String... arguments) {
        return commandAs("root:" + PASSWORD, arguments);
    }

    Output commandAs(String user, String... arguments) {
        List<String> line = new ArrayList<>(List.of(arguments));
        line.addAll(List.of("--endpoints=" + endpoints, "--user=" + user));
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, UTF_8);
        return new Output(StandbyCommand.run(line, out, out), text.toString(UTF_8));
    }

    /** The hash, the leases with their keys, and the auth state with its password hashes. */
    List<Object> digest(Path scratch) throws Exception {
        long revision = revision();
        HashKVResponse hash = call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance());
        Map<Long, List<Object>> leases = new TreeMap<>();
        for (LeaseStatus listed : call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList()) {
            LeaseTimeToLiveResponse lease =
                    call(LeaseGrpc.getLeaseTimeToLiveMethod(), Requests.timeToLive(listed.getID(), true));
            leases.put(lease.getID(), List.of(lease.getGrantedTTL(), Set.copyOf(lease.getKeysList())));
        }
        Path file = scratch.resolve("digest.db");
        saveSnapshot(file);
        try (BoltFile snapshot = BoltFile.open(file)) {
            return List.of(
                    revision,
                    hash.getCompactRevision(),
                    hash.getHash(),
                    leases,
                    new EtcdSnapshotReader(snapshot).auth());
        }
    }

    void saveSnapshot(Path file) throws Exception {
        SnapshotDownload.save(invoker, file);
    }

    static PutRequest.Builder putOf(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    @Override
    public void close() {
        router.close();
        timer.close();
    }
}
