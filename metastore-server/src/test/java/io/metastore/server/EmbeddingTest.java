package io.metastore.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberListResponse;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.config.Flag;
import io.metastore.server.config.Options;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.member.startup.HostHooks;
import io.metastore.server.internal.member.startup.InjectedFaults;
import io.metastore.server.internal.member.startup.RunningMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the guarantees for applications that embed members. */
@Timeout(120)
class EmbeddingTest {
    @TempDir
    Path directory;

    private MetaStoreServer.Builder builder(String name, StorageEngine engine) {
        return MetaStoreServer.builder()
                .name(name)
                .dataDir(directory.resolve(name))
                .engine(engine)
                .option(Flag.UNSAFE_NO_FSYNC, "true");
    }

    private static void put(MetaStoreServer server, String key, String value) {
        ManagedChannel channel = server.channel();
        TestClient.of(channel).put(key, value);
        channel.shutdownNow();
    }

    private static String get(MetaStoreServer server, String key) {
        ManagedChannel channel = server.channel();
        try {
            return TestClient.of(channel).value(key);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void membersInOneJvmAreIsolated() throws Exception {
        List<MetaStoreServer> servers = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                MetaStoreServer server = builder("n" + i, i == 0 ? StorageEngine.ROCKSDB : StorageEngine.MEMORY)
                        .build();
                servers.add(server.start());
                put(server, "k", "of " + i);
            }
            for (int i = 0; i < 3; i++) {
                assertThat(get(servers.get(i), "k")).isEqualTo("of " + i);
            }
            assertThat(servers.stream().flatMap(server -> server.clientEndpoints().stream()))
                    .doesNotHaveDuplicates();
        } finally {
            servers.forEach(MetaStoreServer::close);
        }
    }

    /** As in etcd: operators change or omit these flags on later starts. */
    @Test
    void initialClusterFlagsApplyOnlyToANewMember() throws Exception {
        String other = "other=http://localhost:1";
        assertThatThrownBy(() -> builder("n", StorageEngine.ROCKSDB)
                        .option(Flag.INITIAL_CLUSTER, other)
                        .build()
                        .start())
                .isInstanceOf(StartException.class)
                .hasMessageContaining("couldn't find local name \"n\"");
        try (MetaStoreServer initial =
                builder("n", StorageEngine.ROCKSDB).build().start()) {
            put(initial, "k", "v");
        }

        try (MetaStoreServer again = builder("n", StorageEngine.ROCKSDB)
                .option(Flag.INITIAL_CLUSTER, other)
                .build()
                .start()) {
            assertThat(get(again, "k")).isEqualTo("v");
        }
    }

    @Test
    void clusterReportsTheEphemeralPort() throws Exception {
        for (int start = 0; start < 2; start++) {
            try (MetaStoreServer server =
                    builder("free", StorageEngine.ROCKSDB).build().start()) {
                ManagedChannel channel = server.channel();
                MemberListResponse members =
                        ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());
                channel.shutdownNow();

                assertThat(members.getMembers(0).getClientURLsList())
                        .containsExactly("http://" + server.clientEndpoints().get(0));
            }
        }
    }

    @Test
    void closeLeaksNoResources() throws Exception {
        // The first member creates the libraries' permanent threads and files.
        runAndClose("first");
        Set<String> threads = threads();
        Set<Path> files = openFiles();

        int port = runAndClose("second");

        assertThreadsExit(threads);
        assertThat(openFiles()).isSubsetOf(files);
        assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
                .isInstanceOf(ConnectException.class);
    }

    @Test
    void closeOnAnInterruptedThreadLeaksNoResources() throws Exception {
        runAndClose("first");
        Set<String> threads = threads();
        Set<Path> files = openFiles();
        MetaStoreServer server =
                builder("second", StorageEngine.ROCKSDB).build().start();
        put(server, "k", "v");

        Thread.currentThread().interrupt();
        server.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThreadsExit(threads);
        assertThat(openFiles()).isSubsetOf(files);
    }

    @Test
    void callsInFlightAtShutdownFailAsUnavailableNotCancelled() throws Exception {
        MetaStoreServer server = builder("n", StorageEngine.MEMORY).build().start();
        ManagedChannel channel = NettyChannelBuilder.forTarget(
                        server.clientEndpoints().get(0))
                .usePlaintext()
                .build();
        CompletableFuture<Status> end = new CompletableFuture<>();
        CountDownLatch created = new CountDownLatch(1);
        try {
            WatchGrpc.newStub(channel)
                    .watch(new StreamObserver<>() {
                        @Override
                        public void onNext(WatchResponse response) {
                            created.countDown();
                        }

                        @Override
                        public void onError(Throwable failure) {
                            end.complete(Status.fromThrowable(failure));
                        }

                        @Override
                        public void onCompleted() {
                            end.complete(Status.OK);
                        }
                    })
                    .onNext(Requests.watch(WatchCreateRequest.newBuilder().setKey(copyFromUtf8("k"))));
            assertThat(created.await(30, TimeUnit.SECONDS)).isTrue();

            server.close();

            assertThat(end.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        } finally {
            channel.shutdownNow();
            server.close();
        }
    }

    /** The callback would deadlock if it ran on a thread that the member needs for the response. */
    @Test
    void watchCallbackCanMakeABlockingWrite() throws Exception {
        try (MetaStoreServer server = builder("n", StorageEngine.MEMORY).build().start()) {
            ManagedChannel channel = server.channel();
            CompletableFuture<Long> written = new CompletableFuture<>();
            WatchGrpc.newStub(channel)
                    .watch(new StreamObserver<>() {
                        @Override
                        public void onNext(WatchResponse response) {
                            PutRequest put = Requests.put("other");
                            written.complete(KVGrpc.newBlockingStub(channel)
                                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                                    .put(put)
                                    .getHeader()
                                    .getRevision());
                        }

                        @Override
                        public void onError(Throwable failure) {
                            written.completeExceptionally(failure);
                        }

                        @Override
                        public void onCompleted() {}
                    })
                    .onNext(Requests.watch(WatchCreateRequest.newBuilder().setKey(copyFromUtf8("k"))));

            assertThat(written.get(30, TimeUnit.SECONDS)).isEqualTo(2);
            channel.shutdownNow();
        }
    }

    private int runAndClose(String name) throws Exception {
        MetaStoreServer server = builder(name, StorageEngine.ROCKSDB).build().start();
        put(server, "k", "v");
        String endpoint = server.clientEndpoints().get(0);
        server.close();
        assertThat(server.whenTerminated()).isCompleted();
        return Integer.parseInt(endpoint.substring(endpoint.lastIndexOf(':') + 1));
    }

    private static Set<String> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(Thread::isAlive)
                // Netty's thread exits a second after its last task and is recreated for the next.
                .filter(thread -> !thread.getName().startsWith("globalEventExecutor"))
                // gRPC's threads exit a second after the last channel of the process closes.
                .filter(thread -> !thread.getName().startsWith("grpc-default-executor"))
                // All members share this jraft pool. It grows with concurrency and keeps idle threads for a minute.
                .filter(thread -> !thread.getName().startsWith("JRaft-Group-Default-Executor"))
                .map(thread -> thread.getName() + "#" + thread.threadId())
                .collect(Collectors.toSet());
    }

    /** Returns the open files under the test directory, which reveal leaked native handles. */
    private Set<Path> openFiles() throws Exception {
        Path descriptors = Path.of("/proc/self/fd");
        assumeThat(descriptors).as("open files are listed in /proc").isDirectory();
        try (Stream<Path> all = Files.list(descriptors)) {
            return all.flatMap(descriptor -> {
                        try {
                            return Stream.of(Files.readSymbolicLink(descriptor));
                        } catch (java.io.IOException closedMeanwhile) {
                            return Stream.empty();
                        }
                    })
                    .filter(file -> file.startsWith(directory))
                    .collect(Collectors.toSet());
        }
    }

    /** The peer port is bound after the engine is open, threads have started and the client port is reserved. */
    @Test
    void failedStartLeaksNothing() throws Exception {
        runAndClose("first");
        Set<Path> files = openFiles();
        Set<String> threads = threads();
        int clientPort = FreePorts.next();

        try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            MetaStoreServer server = builder("n", StorageEngine.ROCKSDB)
                    .clientAddress("127.0.0.1", clientPort)
                    .option(Flag.LISTEN_PEER_URLS, "http://127.0.0.1:" + busy.getLocalPort())
                    .build();
            assertThatThrownBy(server::start).hasMessageContaining("Address already in use");
        }

        assertThat(directory.resolve("n/member/state"))
                .as("the engine was opened")
                .isNotEmptyDirectory();
        assertThreadsExit(threads);
        assertThat(openFiles()).isSubsetOf(files);
        new ServerSocket(clientPort, 1, InetAddress.getLoopbackAddress()).close();
    }

    /** An executor reports termination just before its last thread exits. */
    private static void assertThreadsExit(Set<String> except) {
        Eventually.await(
                Duration.ofSeconds(10),
                () -> "only " + except + " remain of " + threads(),
                () -> except.containsAll(threads()));
    }

    @Test
    void dataDirectoryInUseIsRefused() throws Exception {
        try (MetaStoreServer holder =
                builder("held", StorageEngine.ROCKSDB).build().start()) {
            assertThat(holder.clientEndpoints()).isNotEmpty();

            assertThatThrownBy(
                            () -> builder("held", StorageEngine.ROCKSDB).build().start())
                    .hasMessageContaining("in use by another process");
        }
    }

    /** An Error occurs, for example, if a native library cannot be loaded. */
    @Test
    void startThatThrowsAnErrorReleasesTheDataDirectory() throws Exception {
        String data = directory.resolve("n").toString();
        ServerConfig config = ServerConfig.from(Options.of(Map.of(
                Flag.DATA_DIR, data,
                Flag.LISTEN_CLIENT_URLS, "http://127.0.0.1:0",
                Flag.ADVERTISE_CLIENT_URLS, "http://127.0.0.1:0",
                Flag.LISTEN_PEER_URLS, "http://127.0.0.1:0")));
        CompletableFuture<Void> broken = new CompletableFuture<>() {
            @Override
            public boolean isDone() {
                throw new LinkageError("no such library");
            }
        };
        assertThatThrownBy(() -> RunningMember.start(
                        config,
                        new HostHooks(
                                (what, cause) -> {}, () -> {}, broken, new InjectedFaults(), null, null, null, null)))
                .hasCauseInstanceOf(LinkageError.class);

        RunningMember.start(
                        config,
                        new HostHooks(
                                (what, cause) -> {},
                                () -> {},
                                new CompletableFuture<>(),
                                new InjectedFaults(),
                                null,
                                null,
                                null,
                                null))
                .close();
    }

    @Test
    void failedStartReportsTheCause() throws Exception {
        Path file = Files.createFile(directory.resolve("file"));
        assertThatThrownBy(() -> MetaStoreServer.builder().dataDir(file).build().start())
                .isInstanceOf(StartException.class)
                .hasMessage("cannot use data directory %s: not a directory: %s", file, file);

        try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> builder("n", StorageEngine.MEMORY)
                            .clientAddress("127.0.0.1", busy.getLocalPort())
                            .build()
                            .start())
                    .isInstanceOf(StartException.class)
                    .hasMessageContainingAll(":" + busy.getLocalPort(), "Address already in use");
        }
    }

    /** Without a configured cluster, each newly built server gets new IDs until it has a Raft log. */
    @Test
    void failedStartCanBeRetriedWithOtherSettings() throws Exception {
        failBeforeThereIsALog();

        try (MetaStoreServer server =
                builder("n", StorageEngine.ROCKSDB).build().start()) {
            put(server, "k", "v");
        }
    }

    /** The Raft log is created just before the first election, but records the voters only after it. */
    @Test
    void startKilledWithAnEmptyLogCanBeRetried() throws Exception {
        failBeforeThereIsALog();
        Files.createDirectories(directory.resolve("n/member/raft/log"));

        for (int start = 0; start < 2; start++) {
            try (MetaStoreServer server =
                    builder("n", StorageEngine.ROCKSDB).build().start()) {
                put(server, "k", "v");
            }
        }
    }

    /** As in etcd: there is no data yet to force a new cluster from. */
    @Test
    void failedStartCanBeRetriedWithForceNewCluster() throws Exception {
        failBeforeThereIsALog();

        try (MetaStoreServer server = builder("n", StorageEngine.ROCKSDB)
                .option(Flag.FORCE_NEW_CLUSTER, "true")
                .build()
                .start()) {
            put(server, "k", "v");
        }
    }

    /** A supervisor restarts the member with the same flags. */
    @Test
    void killedStartWithForceNewClusterCanBeRetried() throws Exception {
        failBeforeThereIsALog();
        Files.createDirectories(directory.resolve("n/member/raft/log"));

        try (MetaStoreServer server = builder("n", StorageEngine.ROCKSDB)
                .option(Flag.FORCE_NEW_CLUSTER, "true")
                .build()
                .start()) {
            put(server, "k", "v");
        }
    }

    /** Fails a start on the WAL directory, which leaves an identity file but no Raft log. */
    private void failBeforeThereIsALog() throws Exception {
        Path file = Files.createFile(directory.resolve("file"));
        assertThatThrownBy(() -> builder("n", StorageEngine.ROCKSDB)
                        .option(Flag.WAL_DIR, file.toString())
                        .build()
                        .start())
                .isInstanceOf(StartException.class);
        assertThat(directory.resolve("n/member/identity")).exists();
    }

    /** For example, the disk with the log was not mounted. */
    @Test
    void memberKeepsItsIdentityWhenItsLogReappears() throws Exception {
        try (MetaStoreServer initial =
                builder("n", StorageEngine.ROCKSDB).build().start()) {
            put(initial, "k", "v");
        }
        Path log = directory.resolve("n/member/raft");
        Path elsewhere = directory.resolve("elsewhere");
        Files.move(log, elsewhere);
        assertThatThrownBy(() -> builder("n", StorageEngine.ROCKSDB).build().start())
                .isInstanceOf(StartException.class)
                .hasMessageContaining("no raft log");

        Files.move(elsewhere, log);

        try (MetaStoreServer again = builder("n", StorageEngine.ROCKSDB).build().start()) {
            assertThat(get(again, "k")).isEqualTo("v");
        }
    }

    @Test
    void buildReportsInvalidSettings() {
        assertThatThrownBy(() -> builder("n", StorageEngine.MEMORY)
                        .option(Flag.MAX_TXN_OPS, "0")
                        .build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("--max-txn-ops");
    }

    @Test
    void ipv6AddressNeedsNoBrackets() {
        for (String host : List.of("::1", "[::1]")) {
            assertThat(builder("n", StorageEngine.MEMORY).clientAddress(host, 0).build())
                    .isNotNull();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void memberWaitingForPeersCanBeClosed(boolean waitsToFound) throws Exception {
        assertStartIsAbortedBy(waitsToFound, MetaStoreServer::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedMemberStopsWaitingForPeers(boolean waitsToFound) throws Exception {
        assertStartIsAbortedBy(
                waitsToFound, server -> server.failed("a thread died", new IllegalStateException("broken")));
    }

    private void assertStartIsAbortedBy(boolean waitsToFound, Consumer<MetaStoreServer> end) throws Exception {
        MetaStoreServer server = builder("a", StorageEngine.MEMORY)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, "http://127.0.0.1:1")
                .option(Flag.INITIAL_CLUSTER, "a=http://127.0.0.1:1,b=http://127.0.0.1:2")
                .option(Flag.MEMBERSHIP_CHECKS, Boolean.toString(waitsToFound))
                .build();
        FutureTask<MetaStoreServer> start = new FutureTask<>(server::start);
        Thread starter = new Thread(start, "starter");
        starter.setDaemon(true);
        starter.start();
        Path created = directory.resolve(waitsToFound ? "a/member" : "a/member/raft/log");
        Eventually.await(Duration.ofSeconds(30), () -> created + " exists", () -> Files.exists(created));

        assertThat(CompletableFuture.runAsync(() -> end.accept(server))).succeedsWithin(Duration.ofSeconds(30));

        assertThatThrownBy(() -> start.get(30, TimeUnit.SECONDS)).hasCauseInstanceOf(StartException.class);
    }

    @Test
    void serverCannotBeStartedTwice() throws Exception {
        MetaStoreServer server = builder("once", StorageEngine.MEMORY).build().start();
        server.close();

        assertThatThrownBy(server::start).isInstanceOf(IllegalStateException.class);
        server.close();
    }
}
