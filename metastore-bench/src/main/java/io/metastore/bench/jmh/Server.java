package io.metastore.bench.jmh;

import com.google.common.io.Closer;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.bench.client.Requests;
import io.metastore.bench.server.Cluster;
import io.metastore.bench.server.Program;
import io.metastore.bench.server.Scratch;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.data.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** A new member for each trial, and the one channel that all threads share. */
@State(Scope.Benchmark)
public class Server {
    static final String EMBEDDED = "embedded";
    /** The system property with the parent of the data directories. */
    static final String DIRECTORY = "metastore.bench.dir";

    private static final int MAX_TXN_OPS = 128;
    private static final int MAX_TXN_BYTES = 1 << 20;

    /** A member in this JVM, or the path of an executable that takes etcd's flags, such as etcd's. */
    @Param(EMBEDDED)
    public String server = EMBEDDED;

    /** The embedded member's engine, {@code rocksdb} or {@code memory}. The Raft log is fsynced with either one. */
    @Param("rocksdb")
    public String engine = "rocksdb";

    /** {@code loopback} uses TCP; {@code inprocess} bypasses sockets and HTTP/2. */
    @Param("loopback")
    public String transport = "loopback";

    private final Closer closer = Closer.create();
    private ManagedChannel channel;
    private @Nullable Cluster process;

    static Path workDir() {
        return Path.of(System.getProperty(DIRECTORY, "target"));
    }

    @Setup(Level.Trial)
    public void start() throws IOException, StartException, InterruptedException {
        if (!List.of("loopback", "inprocess").contains(transport)) {
            throw new IllegalArgumentException("transport must be loopback or inprocess, not " + transport);
        }
        channel = server.equals(EMBEDDED) ? embed() : launch();
        closer.register(channel::shutdownNow);
    }

    private ManagedChannel embed() throws IOException, StartException {
        Scratch scratch = Scratch.in(workDir());
        closer.register(scratch::close);
        MetaStoreServer member = MetaStoreServer.builder()
                .dataDir(scratch.path())
                .engine(StorageEngine.valueOf(engine.toUpperCase(Locale.ROOT)))
                // A long iteration with large values would exceed the quota.
                .option(Flag.QUOTA_BACKEND_BYTES, "-1")
                .build();
        closer.register(member::close);
        member.start();
        return transport.equals("inprocess")
                ? member.channel()
                : connect(member.clientEndpoints().getFirst());
    }

    private ManagedChannel launch() throws IOException, InterruptedException {
        if (!engine.equals("rocksdb") || !transport.equals("loopback")) {
            throw new IllegalArgumentException("engine and transport apply only to the embedded member");
        }
        process = Cluster.start(new Program("server", Path.of(server), List.of()), 1, workDir());
        closer.register(process::close);
        return connect(process.connection().members().getFirst().getAuthority());
    }

    private static ManagedChannel connect(String target) {
        return NettyChannelBuilder.forTarget(target)
                .usePlaintext()
                .directExecutor()
                .disableRetry()
                .build();
    }

    ManagedChannel channel() {
        return channel;
    }

    /** Puts the keys with the numbers from {@code first} to before {@code end}. */
    void fill(String prefix, long first, long end, ByteString value) {
        int batch = Math.clamp(MAX_TXN_BYTES / (value.size() + 1), 1, MAX_TXN_OPS);
        for (long start = first; start < end; start += batch) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (long key = start; key < Math.min(end, start + batch); key++) {
                txn.addSuccess(RequestOp.newBuilder().setRequestPut(Requests.put(Requests.key(prefix, key), value)));
            }
            var _ = KVGrpc.newBlockingStub(channel).txn(txn.build());
        }
    }

    /** A state that prepares an iteration calls this again afterwards, so that its work does not count. */
    @Setup(Level.Iteration)
    public void startCounting() throws InterruptedException {
        Cost.start(process);
    }

    @TearDown(Level.Iteration)
    public void stopCounting() throws InterruptedException {
        Cost.stop(process);
    }

    @TearDown(Level.Trial)
    public void stop() throws IOException {
        closer.close();
    }
}
