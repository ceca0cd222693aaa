package io.metastore.server.internal.services.grpc.watch;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.internal.base.auth.SimpleTokens;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.process.Requests;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.AuthListener;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.watch.WatchConfig;
import io.metastore.storage.watch.WatchHistory;
import io.metastore.storage.watch.WatchHub;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/** A state machine and its watch service. The test's thread applies the log, and runs the tasks of the other threads. */
final class SteppedMember implements AutoCloseable {
    /** Room for three watches, and for 1 MiB in each queue. */
    private static final WatchConfig LIMITS = new WatchConfig(3, 1 << 20, 1 << 20, 1 << 20, 512, 1 << 20, 1 << 20);

    final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
    final Queue<Runnable> eventLoop = new ArrayDeque<>();
    final Queue<Runnable> catchUp = new ArrayDeque<>();

    private final List<Throwable> fatal = new ArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final String name = UUID.randomUUID().toString();
    private final Server server;
    private long index;

    SteppedMember() throws IOException {
        this(true);
    }

    SteppedMember(boolean rechecks) throws IOException {
        WatchHub hub = new WatchHub(WatchHistory.of(state.store()), LIMITS, catchUp::add, fatal::add);
        SimpleTokens tokens = new SimpleTokens(Duration.ofHours(1), () -> 0);
        Access access =
                new Access(state.auth(), tokens, connection -> null, () -> CompletableFuture.completedFuture(null));
        WatchService service = new WatchService(new WatchService.Parts(
                hub,
                new ResponseHeaders(1, 1, () -> 1),
                () -> 0,
                WatchAccess.of(access, rechecks),
                new LeaderMonitor(() -> true),
                () -> false,
                LoopContext.shared(eventLoop::add),
                timer,
                Duration.ofHours(1),
                1 << 20,
                new MemoryAccount(256 << 20),
                null));
        state.addListener(hub);
        state.auth().addListener(tokens);
        state.auth().addListener(new AuthListener() {
            @Override
            public void published(AuthState published) {
                service.recheck();
            }
        });
        server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(service.definition())
                .build()
                .start();
    }

    void apply(AuthChange change) {
        apply(new Command.ChangeAuth(change));
    }

    /** Adds a put to the open batch. */
    void put(String key, String value) {
        apply(new Command.Put(Requests.put(key, value)));
    }

    /** Adds a transaction whose revision is too large for the inbox and for one slice of history. */
    void putLargeRevision(String... keys) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : keys) {
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(copyFromUtf8(key))
                    .setValue(copyFromUtf8("v".repeat(1 << 20)));
        }
        apply(new Command.Txn(txn.build()));
    }

    private void apply(Command command) {
        Caller root = new Caller("root", state.auth().stateNow().revision());
        assertThat(state.apply(new Command.Asked(root, command), ++index, 1)).isNotInstanceOf(Outcome.Rejected.class);
    }

    void commit() {
        state.commit(++index, 1);
    }

    /** Runs tasks until none is left. */
    void settle() {
        while (!eventLoop.isEmpty() || !catchUp.isEmpty()) {
            (catchUp.isEmpty() ? eventLoop : catchUp).remove().run();
        }
        assertThat(fatal).isEmpty();
    }

    /** Opens a stream as the user, or anonymously if the name is empty. */
    WatchCall open(String user, String userAgent) {
        Metadata headers = new Metadata();
        if (!user.isEmpty()) {
            assertThat(state.apply(new Command.LogIn(user, "token"), ++index, 1))
                    .isNotInstanceOf(Outcome.Rejected.class);
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "token." + index);
            commit();
        }
        ManagedChannel channel = InProcessChannelBuilder.forName(name)
                .userAgent(userAgent)
                .directExecutor()
                .build();
        channels.add(channel);
        return WatchCall.open(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)));
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow();
        timer.shutdownNow();
        state.close();
    }
}
