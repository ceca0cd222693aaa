package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.MemberControl;
import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The fence on a MetaStore source, and the clusters that a promoted standby must leave alone. */
@Timeout(180)
@Tag("long")
class FenceTest {
    /** The promoted cluster checks its source every second. */
    private static final Duration THREE_CHECKS = Duration.ofMillis(3500);

    private static final RangeRequest READ =
            RangeRequest.newBuilder().setKey(Client.bytes("a")).build();

    @TempDir
    Path directory;

    private LocalCluster source;
    private LocalCluster standby;
    private Client theirs;
    private Client ours;

    private void follow(int sourceSize) throws Exception {
        source = LocalCluster.stopped(directory.resolve("source"), sourceSize);
        standby = LocalCluster.stopped(directory.resolve("standby"), 1).following(source);
        source.start();
        theirs = new Client(source.urls());
        ours = new Client(standby.urls());
        long revision = theirs.put("a", "1");
        standby.start();
        ours.awaitVerified(revision);
    }

    @AfterEach
    void stop() {
        ours.close();
        theirs.close();
        try {
            standby.close();
        } finally {
            source.close();
        }
    }

    @Test
    void everyMemberOfTheSourceConfirmsNothingUntilItIsUnfenced() throws Exception {
        follow(2);
        long lease = theirs.grant(500);
        CompletableFuture<Status> openWatch = watch(0);
        assertThat(ours.command("promote").exitCode()).isZero();
        standby.close();
        theirs.alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, 1);
        theirs.disarm();

        assertThat(theirs.alarms()).extracting(AlarmMember::getAlarm).containsOnly(AlarmType.CORRUPT);
        assertThat(openWatch.get().getDescription()).isEqualTo(EtcdError.FENCED.text());
        for (int member = 0; member < 2; member++) {
            Channel channel = channel(member);
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
            assertFenced(() -> kv.range(READ));
            assertFenced(() -> kv.rangeStream(READ).next());
            assertFenced(() -> kv.txn(TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestRange(READ))
                    .build()));
            assertFenced(() -> renew(channel, lease));
            assertFenced(() -> LeaseGrpc.newBlockingStub(channel)
                    .leaseTimeToLive(
                            LeaseTimeToLiveRequest.newBuilder().setID(lease).build()));
            assertFenced(() -> AuthGrpc.newBlockingStub(channel)
                    .roleAdd(AuthRoleAddRequest.newBuilder().setName("late").build()));
            assertThat(watch(member).get().getDescription()).isEqualTo(EtcdError.FENCED.text());
            assertThat(kv.range(READ.toBuilder().setRevision(2).build()).getCount())
                    .isOne();
            assertThat(kv.range(READ.toBuilder().setSerializable(true).build()).getCount())
                    .isOne();
        }
        theirs.saveSnapshot(directory.resolve("fenced.db"));

        assertThat(theirs.command("unfence").text()).startsWith("Lifted the fence");
        assertThat(theirs.command("unfence", "-w", "json").text()).contains("\"lifted\":false");
        assertThat(renew(channel(1), lease)).isEqualTo(500);
        assertThat(theirs.put("b", "1")).isEqualTo(theirs.revision());
    }

    /** The standby can commit its promotion, and then fail to reach the source with the seal. */
    @Test
    void unsealedFenceConfirmsNothingButKeepsRenewedLeases() throws Exception {
        follow(1);
        long lease = theirs.grant(3);
        theirs.alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, 7);
        assertThat(theirs.keys(false)).as("one alarm is no certain fence").containsExactly("a");
        theirs.alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, FenceStatus.twinOf(7));

        assertFenced(() -> KVGrpc.newBlockingStub(channel(0)).range(READ));
        assertThat(Eventually.holds(THREE_CHECKS, () -> catchThrowable(() -> renew(channel(0), lease)) == null))
                .isFalse();

        theirs.disarm();
        assertThat(renew(channel(0), lease)).isEqualTo(3);
    }

    @Test
    void restartAfterARollbackFencesTheSourceOnlyAfterAPut() throws Exception {
        follow(1);
        theirs.put(Client.putOf("expires", "").setLease(theirs.grant(3)));
        assertThat(ours.command("promote").exitCode()).isZero();
        standby.close();
        assertThat(theirs.command("unfence").exitCode()).isZero();
        theirs.put("a", "2");
        theirs.compact(theirs.put("b", "1"));

        standby.start();
        Eventually.await(
                Client.BOUND, () -> "an expiry", () -> !ours.keys(false).contains("expires"));
        assertThat(Eventually.holds(THREE_CHECKS, () -> !theirs.alarms().isEmpty()))
                .isFalse();

        Eventually.await(
                Client.BOUND,
                () -> "a fence",
                () -> ours.put("c", "1") > 0 && theirs.alarms().size() == 2);
        assertFenced(() -> KVGrpc.newBlockingStub(channel(0)).range(READ));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--ignore-source", "--fence=false"})
    void drillLeavesTheSourceWritable(String option) throws Exception {
        follow(1);
        source.close();
        assertThat(ours.command("promote", "--force", option).text()).contains("not fenced");
        source.start();

        assertStaysUnfenced();
    }

    @Test
    void rebuiltSourceStaysWritable() throws Exception {
        follow(1);
        assertThat(ours.command("promote").exitCode()).isZero();
        standby.close();
        wipeSource().start();
        Eventually.answer(Client.BOUND, () -> theirs.put("a", "another history"));
        standby.start();

        assertStaysUnfenced();
    }

    @Test
    void failbackStaysWritable() throws Exception {
        follow(1);
        assertThat(ours.command("promote").exitCode()).isZero();
        wipeSource().following(standby).start();
        Eventually.answer(Client.BOUND, () -> theirs.status());
        theirs.awaitVerified(ours.revision());
        assertThat(theirs.command("promote", "--force", "--ignore-source").exitCode())
                .isZero();

        assertStaysUnfenced();
    }

    private LocalCluster wipeSource() throws Exception {
        source.close();
        MoreFiles.deleteRecursively(source.dataDir(0), RecursiveDeleteOption.ALLOW_INSECURE);
        return source;
    }

    private void assertStaysUnfenced() throws Exception {
        Eventually.answer(Client.BOUND, () -> ours.put("c", "1") + theirs.put("d", "1"));
        assertThat(Eventually.holds(
                        THREE_CHECKS,
                        () -> ours.put("c", "1") > 0 && !theirs.alarms().isEmpty()))
                .isFalse();
    }

    private static void assertFenced(ThrowingCallable call) {
        assertThatThrownBy(call).hasMessageContaining(EtcdError.FENCED.text());
    }

    private Channel channel(int member) {
        return new MemberControl(source.server(member)).directChannel();
    }

    private static long renew(Channel channel, long lease) {
        return ClientCalls.blockingUnaryCall(
                        channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT),
                        LeaseKeepAliveRequest.newBuilder().setID(lease).build())
                .getTTL();
    }

    /** Completes when the stream closes. */
    private CompletableFuture<Status> watch(int member) {
        CompletableFuture<Status> closed = new CompletableFuture<>();
        ClientCall<WatchRequest, WatchResponse> call =
                channel(member).newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closed.complete(status);
                    }
                },
                new Metadata());
        call.request(10);
        call.sendMessage(Requests.watch(WatchCreateRequest.newBuilder().setKey(Client.bytes("a"))));
        return closed;
    }
}
