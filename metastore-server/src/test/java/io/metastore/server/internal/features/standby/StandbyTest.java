package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.api.standby.StandbyStatusResponse.State;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.internal.StandbyRows;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(180)
@Tag("long")
class StandbyTest {
    @TempDir
    Path directory;

    private final HttpClient http = HttpClient.newHttpClient();
    private LocalCluster source;
    private LocalCluster standby;
    private Client theirs;
    private Client ours;

    @BeforeEach
    void startSource() throws Exception {
        source = LocalCluster.stopped(directory.resolve("source"), 1);
        standby = LocalCluster.stopped(directory.resolve("standby"), 1).following(source);
        source.start();
        theirs = new Client(source.urls());
        ours = new Client(standby.urls());
        theirs.put("a", "1");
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
    void servesLinearizableReadsAndOnlyRootPromotesIt() throws Exception {
        theirs.addUser("reader", "secret", "readers");
        theirs.enableAuth();
        follow();
        long lease = theirs.grant(500);
        for (int i = 0; i < 20; i++) {
            long written = theirs.put(Client.putOf("b", "v" + i).setLease(lease));
            assertThat(ours.revision()).isEqualTo(written);
        }
        assertThatThrownBy(() -> ours.put("c", "1")).hasMessage(EtcdError.STANDBY.text());
        assertThatThrownBy(() -> renew(lease)).hasMessage(EtcdError.STANDBY.text());
        assertThat(ours.commandAs("reader:secret", "promote", "--force").text()).contains("permission denied");
        assertThat(ours.command("promote", "--force").text()).contains("the source is running");

        List<Object> digest = theirs.digest(directory);
        assertThat(ours.command("promote", "-w", "json").text()).contains("\"revision\":22,", "\"fenced\":true");

        assertThat(ours.digest(directory)).isEqualTo(digest);
        assertThat(theirs.commandAs("reader:secret", "unfence").text()).contains("permission denied");
        assertThat(renew(lease)).isEqualTo(500);
        assertThat(ours.command("promote", "--force").text()).startsWith("Already promoted at revision 22");
        standby.kill(0);
        standby.start();
        assertThat(ours.revision()).isEqualTo(22);
        assertThat(ours.put("c", "1")).isEqualTo(23);
    }

    @Test
    void largeStoreIsHashedAfterThePromotionInsteadOfBefore() {
        for (int i = 0; i < 10; i++) {
            theirs.put("large" + i, "x".repeat(1 << 20));
        }
        standby.flags.remove(Flag.STANDBY_VERIFY_INTERVAL);
        follow();
        long revision = theirs.put("b", "1");

        assertThat(ours.command("promote", "--fence").text())
                .contains("Promoted at revision " + revision, "last compared at revision");
        ours.await(status -> status.getVerifiedRevision() == revision);
    }

    @Test
    void withoutAFenceItRefusesWhileTheSourceTakesWrites() {
        follow();
        CompletableFuture<Client.Output> refused = CompletableFuture.supplyAsync(
                () -> ours.command("promote", "--fence=false"), task -> new Thread(task).start());
        Eventually.await(Client.BOUND, () -> "a result", () -> theirs.put("a", "2") > 0 && refused.isDone());
        assertThat(refused.join().text()).contains("still takes writes");

        assertThat(ours.command("promote", "--fence=false").text())
                .contains("Promoted at revision " + theirs.revision(), "not fenced");
        assertThat(theirs.alarms()).isEmpty();
    }

    @Test
    void theNextLeaderLiftsOnlyTheFenceOfAnInterruptedPromotion() {
        follow();
        standby.close();
        long earlierFence = standbyId();
        theirs.alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, 5);
        theirs.alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, earlierFence);
        standby.start();

        Eventually.await(Client.BOUND, () -> "a rollback", () -> theirs.alarms().size() == 1);
        assertPromotionFails("--fence", "CORRUPT alarm for member 5");
        assertThat(theirs.alarms()).extracting(AlarmMember::getMemberID).containsExactly(5L);

        theirs.disarm();
        theirs.alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, earlierFence);
        assertThat(ours.command("promote", "--fence").text()).startsWith("Promoted at revision 2");
        theirs.alarm(AlarmAction.DEACTIVATE, AlarmType.CORRUPT, earlierFence);
        assertThatThrownBy(() -> theirs.put("b", "1")).hasMessage(EtcdError.CORRUPT.text());
    }

    @Test
    void anOlderCopyOfAPromotedStandbyLeavesTheSourceFenced() throws Exception {
        follow();
        standby.close();
        FileTrees.copy(standby.dataDir(0), directory.resolve("copy"));
        follow();
        assertThat(ours.command("promote", "--fence").exitCode()).isZero();
        standby.close();
        standby.flags.put(Flag.DATA_DIR, directory.resolve("copy").toString());
        standby.start();

        ours.await(status -> status.getError().contains(EtcdError.FENCED.text()));
        assertThat(theirs.alarms()).hasSize(3);
        assertThatThrownBy(() -> theirs.put("b", "1")).hasMessage(EtcdError.CORRUPT.text());
    }

    @Test
    void aFencedSourceSaysSoInItsHealthChecks() throws Exception {
        follow();
        assertThat(ours.command("promote", "--fence").exitCode()).isZero();

        for (String url : source.urls()) {
            Eventually.await(
                    Client.BOUND,
                    () -> "a sealed fence",
                    () -> bodyOf(url + "/health")
                            .startsWith("{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\","
                                    + "\"detail\":\"fenced by a standby that was promoted;"));
            assertThat(bodyOf(url + "/readyz"))
                    .contains("[-]data_corruption failed: alarm activated: CORRUPT (fenced by a standby that was");
        }
        assertThat(bodyOf(standby.urls().get(0) + "/health")).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
    }

    private String bodyOf(String url) {
        return http.sendAsync(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    @Test
    void aRestartSealsTheFenceOfACommittedPromotion() {
        follow();
        assertThat(ours.command("promote", "--fence").exitCode()).isZero();
        standby.close();
        assertThat(theirs.command("unfence").exitCode()).isZero();
        theirs.alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT, standbyId());
        source.close();
        standby.start();
        source.start();

        Eventually.await(Client.BOUND, () -> "a seal", () -> theirs.alarms().size() == 2);
    }

    @Test
    void anUnlistedMemberOfTheSourceCountsAsRunning() throws Exception {
        try (LocalCluster pair = LocalCluster.stopped(directory.resolve("pair"), 2)) {
            pair.start();
            standby.addMember();
            standby.flags.put(Flag.STANDBY_OF, pair.urls().get(0));
            standby.start();
            for (Path member : List.of(standby.dataDir(0), standby.dataDir(1))) {
                Eventually.await(
                        Client.BOUND,
                        () -> "all addresses in " + member,
                        () -> Files.readAllLines(member.resolve("member/standby-source"))
                                .containsAll(pair.urls()));
            }
            pair.kill(0);
            assertPromotionFails("--force", "accepts connections");
        }
    }

    @Test
    void sourceWithANewClientPortIsFoundByItsPeerPort() {
        follow();
        Eventually.await(
                Client.BOUND,
                () -> "the peer URL",
                () -> Files.readString(standby.dataDir(0).resolve("member/standby-source"))
                        .contains("peer "));
        source.close();
        String moved = "http://127.0.0.1:" + FreePorts.next();
        source.flags.putAll(Map.of(Flag.LISTEN_CLIENT_URLS, moved, Flag.ADVERTISE_CLIENT_URLS, moved));
        source.start();

        assertPromotionFails("--force", "accepts connections");
    }

    @Test
    void sourceThatOnlyAFollowerReachesCountsAsRunning() throws Exception {
        standby.addMember();
        standby.addMember();
        follow();
        standby.close();
        standby.flags.remove(Flag.STANDBY_OF);
        standby.start();
        int follower = standby.leader() == 2 ? 1 : 2;
        for (int member = 0; member < 3; member++) {
            Files.writeString(
                    standby.dataDir(member).resolve("member/standby-source"),
                    member == follower ? source.urls().get(0) : "http://127.0.0.1:" + FreePorts.next());
        }
        assertPromotionFails("--force", source.urls().get(0) + " accepts connections");

        source.close();
        standby.kill(follower);
        // An election can make the command repeat its request.
        Eventually.answer(
                        Client.BOUND,
                        () -> assertThat(ours.command("promote", "--force").text())
                                .containsIgnoringCase("promoted at"))
                .containsAnyOf("Member m" + (follower + 1) + " did not probe", "Already promoted");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reportsASourceThatReturnsAfterAForcedPromotion(boolean restarts) throws Exception {
        follow();
        source.close();
        assertThat(ours.command("promote", "--force").text()).startsWith("Promoted");
        if (restarts) {
            standby.close();
            Files.delete(Path.of(standby.flags.get(Flag.STANDBY_PASSWORD_FILE)));
            standby.start();
        }
        awaitSplitBrain(0);

        source.start();
        ours.await(status -> status.getError().contains("two clusters may accept writes"));
        awaitSplitBrain(1);
        assertThat(theirs.alarms()).isEmpty();

        source.close();
        try (LocalCluster other = LocalCluster.stopped(directory.resolve("other"), 1)) {
            other.flags.put(Flag.LISTEN_CLIENT_URLS, source.urls().get(0));
            other.start();
            awaitSplitBrain(0);
        }
    }

    @Test
    void keepsAuthWhenTheSourceIsRestoredToBeforeItWasEnabled() throws Exception {
        theirs.addUser("root", Client.PASSWORD, "root");
        source.close();
        FileTrees.copy(source.dataDir(0), directory.resolve("copy"));
        source.start();
        theirs.revision();
        theirs.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
        follow();
        source.close();
        source.flags.put(Flag.DATA_DIR, directory.resolve("copy").toString());
        source.start();

        ours.await(status ->
                status.getState() == State.STOPPED && status.getError().contains("auth state"));
        awaitAuthEnabled();
    }

    @Test
    void aWrongOrMissingFlagDoesNotHideARunningSource() throws Exception {
        follow();
        for (String flag :
                List.of(source.urls().get(0).replace("http:", "https:"), "http://127.0.0.1:" + FreePorts.next(), "")) {
            standby.close();
            standby.flags.put(Flag.STANDBY_OF, flag);
            standby.start();
            assertPromotionFails("--force", "accepts connections");
        }
        Files.delete(standby.dataDir(0).resolve("member/standby-source"));
        assertThat(ours.command("promote", "--force").text())
                .startsWith("Promoted")
                .contains("The leader did not probe the source", "does not know its address");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @SuppressWarnings("try") // the port only has to stay open
    void forcesThePromotionAfterAPowerLossAndNamesTheUncheckedAddresses() throws Exception {
        follow();
        source.close();
        String url = source.urls().get(0);
        try (var unused = SilentPort.at(url)) {
            assertThat(ours.command("promote", "--force").text())
                    .startsWith("Promoted")
                    .contains("Could not check the source: " + url + " is silent");
        }
        assertThat(ours.keys(false)).containsExactly("a");
    }

    @Test
    void seedsAgainOnlyAfterSavingItsStateAndEveryMemberListsTheFile() throws Exception {
        standby.addMember();
        follow();
        standby.close();
        theirs.put("b", "1");
        theirs.compact(theirs.put("c", "1"));
        List<Path> obstacles = List.of(
                Files.createFile(standby.dataDir(0).resolve("member/standby-previous")),
                Files.createFile(standby.dataDir(1).resolve("member/standby-previous")));
        standby.start();
        ours.await(status -> status.getError().contains("cannot save the standby's state"));
        assertThat(ours.keys(true)).containsExactly("a");

        for (Path obstacle : obstacles) {
            Files.delete(obstacle);
        }
        ours.awaitVerified(4);
        for (String url : standby.urls()) {
            try (Client member = new Client(List.of(url))) {
                member.await(status -> status.getPreviousStatesCount() > 0);
            }
        }
        Eventually.answer(
                Client.BOUND,
                () -> assertThat(ours.command("status").text()).contains("standby-previous/revision-2.db on m"));
    }

    @Test
    void servesNothingBeforeTheSeedAndKeepsItsDataWhenTheSourceIsLost() throws Exception {
        source.close();
        standby.start();
        assertThatThrownBy(() -> direct(0)
                        .range(RangeRequest.newBuilder()
                                .setKey(Client.bytes("a"))
                                .setSerializable(true)
                                .build()))
                .hasMessageContaining(EtcdError.STANDBY_NOT_SEEDED.text());
        assertThat(httpStatus("/readyz")).isEqualTo(503);
        assertThat(httpStatus("/livez")).isEqualTo(200);
        source.start();
        ours.awaitVerified(2);
        source.kill(0);
        assertThatThrownBy(() -> direct(0)
                        .range(RangeRequest.newBuilder()
                                .setKey(Client.bytes("a"))
                                .build()))
                .hasMessageContaining(EtcdError.STANDBY_BEHIND.text());
        assertThat(httpStatus("/readyz")).isEqualTo(200);

        standby.close();
        standby.flags.remove(Flag.STANDBY_OF);
        standby.start();
        assertThat(ours.keys(true)).containsExactly("a");
        assertThatThrownBy(() -> ours.put("b", "1")).hasMessage(EtcdError.STANDBY.text());
        BlockingQueue<WatchResponse> watch = watch();

        assertThat(ours.command("promote", "--force", "--bump-revision=1000").text())
                .contains("after revision 2 are missing");
        long compacted = watch.take().getCompactRevision();
        assertThat(compacted).as("the revision of the clock").isGreaterThan(10_000_000_000_000L);
        assertThat(ours.put("b", "1")).isEqualTo(compacted + 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void stopsWhenTheSourceGoesBackInTime(int laterWrites) throws Exception {
        source.close();
        FileTrees.copy(source.dataDir(0), directory.resolve("copy"));
        source.start();
        theirs.revision();
        theirs.put("b", "1");
        follow();
        standby.close();
        source.close();
        source.flags.put(Flag.DATA_DIR, directory.resolve("copy").toString());
        source.start();
        theirs.revision();
        for (int i = 0; i < laterWrites; i++) {
            theirs.put("other" + i, "1");
        }
        standby.start();

        ours.await(status ->
                status.getState() == State.STOPPED && status.getError().contains("gone back in time"));
        assertThat(ours.keys(true)).containsExactly("a", "b");

        assertThat(ours.command("promote", "--force", "--ignore-source").text()).startsWith("Promoted");
        ours.await(status -> status.getError().contains("two clusters may accept writes"));
    }

    @Test
    void refusesAnotherSourceAndAClusterWithData() throws Exception {
        follow();
        standby.close();
        try (LocalCluster other = LocalCluster.stopped(directory.resolve("other"), 1)) {
            other.start();
            try (Client stranger = new Client(other.urls())) {
                stranger.addUser("root", "another password", "root");
                stranger.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
            }
            standby.following(other).start();
            ours.await(status ->
                    status.getState() == State.STOPPED && status.getError().contains("follows cluster"));
            standby.close();
            standby.following(source).start();
            ours.awaitVerified(theirs.put("b", "1"));

            source.close();
            assertThatThrownBy(source.following(other)::start).hasMessageContaining("has data of its own");
        }
    }

    @Test
    void pausesWhileOutOfSpaceAndSeedsAJoiningMember() throws Exception {
        standby.flags.put(Flag.SNAPSHOT_COUNT, "5");
        follow();
        BlockingQueue<WatchResponse> watch = watch();
        ours.alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, 1);
        TxnRequest.Builder large = TxnRequest.newBuilder();
        for (int i = 0; i < 10; i++) {
            large.addSuccessBuilder().setRequestPut(Client.putOf("large" + i, "v".repeat(100_000)));
        }
        theirs.call(KVGrpc.getTxnMethod(), large.build());
        ours.await(status ->
                status.getError().contains("NOSPACE") && status.getSourceRevision() == 3 && status.getRevision() == 2);
        ours.disarm();
        assertThat(watch.take().getEventsCount()).isEqualTo(10);

        ours.call(ClusterGrpc.getMemberAddMethod(), Requests.addMember(standby.addMember(), false));
        standby.flags.put(Flag.INITIAL_CLUSTER_STATE, "existing");
        standby.start();
        try (Client joined = new Client(standby.urls().subList(1, 2))) {
            theirs.put("b", "1");
            assertThat(joined.digest(directory)).isEqualTo(theirs.digest(directory));
            assertThat(joined.command("promote", "--fence").text()).startsWith("Promoted at revision 4");
        }
    }

    @Test
    void fullStandbySavesItsStateAndCompactsWithoutAComparison() throws Exception {
        theirs.put("a", "2");
        follow();
        ours.alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, 1);
        standby.close();
        theirs.put("b", "1");
        standby.start();
        ours.await(status -> status.getError().contains("cannot verify: revision 4 is not copied"));
        assertThat(ours.status().getPreviousStatesList()).isEmpty();

        theirs.compact(3);
        RangeRequest old = RangeRequest.newBuilder()
                .setKey(Client.bytes("a"))
                .setRevision(2)
                .setSerializable(true)
                .build();
        Eventually.answer(
                Client.BOUND,
                () -> assertThatThrownBy(() -> direct(0).range(old)).hasMessageContaining("compacted"));
        List<String> saved = new ArrayList<>();
        try (BoltFile file = BoltFile.open(standby.dataDir(0).resolve("member/standby-previous/revision-3.db"))) {
            new EtcdSnapshotReader(file)
                    .history((revision, deleted, value) ->
                            saved.add(KeyValue.parseFrom(value).getValue().toStringUtf8()));
        }
        assertThat(saved).containsExactly("1", "2");

        ours.disarm();
        ours.awaitVerified(4);
    }

    @Test
    void continuousBackupRestoresSourceRevisionsAroundASecondSeed() throws Exception {
        Path backup = Files.createDirectories(directory.resolve("backup"));
        standby.flags.putAll(Map.of(Flag.BACKUP_DIR, backup.toString(), Flag.BACKUP_INTERVAL, "100ms"));
        follow();
        Eventually.await(Client.BOUND, () -> "a first snapshot", () -> restore(backup, 2) == 0);
        assertThatThrownBy(() -> ours.put("rejected", "1")).hasMessage(EtcdError.STANDBY.text());
        standby.close();
        List.of("b", "c", "d").forEach(key -> theirs.put(key, "1")); // these arrive in one log entry
        follow();
        standby.close();
        List.of("e", "f", "g").forEach(key -> theirs.put(key, "1"));
        theirs.compact(8);
        follow();
        Eventually.await(Client.BOUND, () -> "a second chain", () -> restore(backup, 8) == 0);

        assertThat(restore(backup, 6)).isNotZero();
        assertThat(restore(backup, 4)).isZero();
        try (LocalCluster restored = LocalCluster.stopped(directory, 1);
                Client client = new Client(restored.urls())) {
            restored.flags.put(Flag.DATA_DIR, directory.resolve("restored4").toString());
            restored.start();
            client.put("new", "1");
            assertThat(client.keys(false)).containsExactly("a", "b", "c", "new");
        }
    }

    @Test
    void enablesAuthWhenTheSourceLocksItOut() throws Exception {
        Path password =
                Files.writeString(Path.of(standby.flags.get(Flag.STANDBY_PASSWORD_FILE)), Client.PASSWORD + " \n");
        follow();
        theirs.enableAuth();
        awaitAuthEnabled();

        Files.writeString(password, "\r\n" + Client.PASSWORD + "\r\n \r\n");
        ours.awaitVerified(theirs.put("b", "1"));
    }

    @Test
    void aRepeatedPromotionChecksTheSource() throws Exception {
        follow();
        assertThat(ours.command("promote", "--fence").exitCode()).isZero();
        assertThat(ours.command("promote", "--fence").text()).contains("Already promoted", "Move all clients");

        standby.close();
        assertThat(theirs.command("unfence").exitCode()).isZero();
        standby.start();
        assertPromotionFails("--fence", "the fence on the source was lifted");
        theirs.put("b", "1");
        assertPromotionFails("--fence", "the source is now at revision 3");

        standby.close();
        try (LocalCluster other = LocalCluster.stopped(directory.resolve("other"), 1)) {
            other.start();
            standby.following(other).start();
            assertThat(ours.command("promote", "--fence").text())
                    .contains("Already promoted", "could not be checked")
                    .doesNotContain("Move all clients");
        }
    }

    @Test
    void aSourceThatRejectsTheCredentialsCountsAsRunning() throws Exception {
        theirs.enableAuth();
        follow();
        standby.close();
        Path password = Files.writeString(Path.of(standby.flags.get(Flag.STANDBY_PASSWORD_FILE)), "wrong ");
        standby.start();
        ours.await(status -> status.getError().contains("--standby-password-file ends with a space"));
        assertPromotionFails("--force", "the source is running");
        Files.delete(password);
        assertPromotionFails("--force", "the source may be running");

        Files.writeString(password, "wrong");
        source.close();
        assertThat(ours.command("promote", "--force").text()).startsWith("Promoted");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void enablesAuthAfterADowntimeAndCanStillBePromoted(boolean copiedRoot) throws Exception {
        standby.flags.remove(Flag.STANDBY_USER);
        standby.flags.remove(Flag.STANDBY_PASSWORD_FILE);
        if (copiedRoot) {
            theirs.addUser("root", Client.PASSWORD, "root");
        }
        follow();
        standby.close();
        if (copiedRoot) {
            theirs.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
        } else {
            theirs.enableAuth();
        }
        standby.start();
        awaitAuthEnabled();

        source.close();
        standby.close();
        standby.flags.remove(Flag.STANDBY_OF);
        standby.start();
        awaitAuthEnabled();
        standby.close();
        standby.flags.put(Flag.STANDBY_DISABLE_AUTH, "true");
        standby.start();
        if (copiedRoot) {
            awaitAuthEnabled();
        }
        assertThat(ours.command("promote", "--force").text()).startsWith("Promoted");
        assertThat(ours.keys(false)).containsExactly("a");
    }

    @Test
    void followerWithoutTheStandbyFlagsDoesNotDisableAuth() throws Exception {
        standby.addMember();
        standby.addMember();
        standby.flags.remove(Flag.STANDBY_USER);
        standby.flags.remove(Flag.STANDBY_PASSWORD_FILE);
        follow();
        standby.close();
        theirs.enableAuth();
        standby.start();
        awaitAuthEnabled();

        int follower = standby.leader() == 2 ? 1 : 2;
        standby.kill(follower);
        standby.flags.put(Flag.STANDBY_DISABLE_AUTH, "true");
        standby.flags.remove(Flag.STANDBY_OF);
        standby.start();

        // A member that disables auth has applied that change when its start completes.
        awaitAuthEnabled(follower);
    }

    @Test
    void anUntrustedSourceMemberCountsAsRunningBesideAnUnreachableOne() {
        follow();
        standby.close();
        source.close();
        String selfSigned = source.urls().get(0).replace("http:", "https:");
        source.flags.putAll(Map.of(
                Flag.AUTO_TLS, "true", Flag.LISTEN_CLIENT_URLS, selfSigned, Flag.ADVERTISE_CLIENT_URLS, selfSigned));
        source.start();
        standby.flags.put(Flag.STANDBY_OF, selfSigned + ",https://127.0.0.1:" + FreePorts.next());
        standby.start();

        assertPromotionFails("--force", "the source may be running");
    }

    @Test
    void copiesAuthChangesBeforeTheBacklog() throws Exception {
        follow();
        standby.close();
        theirs.enableAuth();
        theirs.put("a", "secret");
        source.close();
        standby.start();
        BlockingQueue<WatchResponse> anonymous = watch();
        source.start();

        ours.awaitVerified(3);
        assertThat(anonymous).allMatch(response -> response.getEventsCount() == 0);
    }

    private long standbyId() {
        try (KvEngine engine = RocksEngine.open(standby.dataDir(0).resolve("member/state"), EngineConfig.DEFAULT)) {
            return StandbyRows.decode(engine.get(Bucket.META, StandbyRows.stateKey()))
                    .getId();
        }
    }

    private void assertPromotionFails(String option, String reason) {
        Client.Output output = ours.command("promote", option);
        assertThat(output.text()).contains(reason);
        assertThat(output.exitCode()).isEqualTo(1);
    }

    private void awaitAuthEnabled() throws Exception {
        awaitAuthEnabled(0);
    }

    private void awaitAuthEnabled(int member) throws Exception {
        RangeRequest read = RangeRequest.newBuilder()
                .setKey(Client.bytes("a"))
                .setSerializable(true)
                .build();
        Eventually.answer(
                Client.BOUND,
                () -> assertThatThrownBy(() -> direct(member).range(read))
                        .hasMessageContaining(EtcdError.USER_EMPTY.text()));
    }

    private int restore(Path backup, long revision) {
        return BackupCommand.run(
                List.of(
                        "restore",
                        backup.toString(),
                        "--to-revision=" + revision,
                        "--data-dir=" + directory.resolve("restored" + revision)),
                System.out,
                System.out);
    }

    private void follow() {
        standby.start();
        ours.awaitVerified(theirs.revision());
    }

    private long renew(long lease) {
        return ours.call(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        LeaseKeepAliveRequest.newBuilder().setID(lease).build())
                .getTTL();
    }

    /** A stub that does not retry. */
    private KVGrpc.KVBlockingStub direct(int member) {
        return KVGrpc.newBlockingStub(new MemberControl(standby.server(member)).directChannel());
    }

    private void awaitSplitBrain(int value) {
        Eventually.await(
                Client.BOUND,
                () -> "a split brain gauge of " + value,
                () -> get("/metrics").body().contains("\nmetastore_standby_split_brain " + value));
    }

    private int httpStatus(String path) throws Exception {
        return get(path).statusCode();
    }

    private HttpResponse<String> get(String path) throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create(standby.urls().get(0) + path)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private BlockingQueue<WatchResponse> watch() throws InterruptedException {
        BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
        ClientCall<WatchRequest, WatchResponse> call =
                direct(0).getChannel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        responses.add(response);
                    }
                },
                new Metadata());
        call.request(10);
        call.sendMessage(Requests.watch(
                WatchCreateRequest.newBuilder().setKey(Source.LOWEST_KEY).setRangeEnd(Source.LOWEST_KEY)));
        assertThat(responses.take().getCreated()).isTrue();
        return responses;
    }
}
