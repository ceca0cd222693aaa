package io.metastore.server.internal.process.cli;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.net.transport.ReservedPort;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The training run of the subcommands, which have a start-up cache of their own. JDK 25 loads every class of a cache before {@code
 * main}, and a command needs few of those in a member's cache.
 */
final class CommandTraining {
    /** The argument after {@link TrainingRun#NAME}. */
    static final String NAME = "commands";

    /** Enough keys for a snapshot of many chunks and a restore of many batches. */
    private static final int TRANSACTIONS = 300;

    private static final int PUTS_PER_TRANSACTION = 128;

    private final Path directory;
    private final URI clientUrl;

    private CommandTraining(Path directory, URI clientUrl) {
        this.directory = directory;
        this.clientUrl = clientUrl;
    }

    /** Returns the exit code. */
    static int run(PrintStream err) {
        try (ReservedPort clients = new ReservedPort();
                ReservedPort peers = new ReservedPort()) {
            Path directory = Files.createTempDirectory("metastore-train");
            try {
                new CommandTraining(directory, clients.url("http")).train(peers.url("http"));
            } finally {
                FileTrees.delete(directory);
            }
            return 0;
        } catch (IOException | RuntimeException failure) {
            err.println("training failed: " + failure.getMessage());
            return 1;
        }
    }

    private void train(URI peerUrl) throws IOException {
        Path config = Files.writeString(directory.resolve("config.yaml"), """
        listen-client-urls: %1$s
        advertise-client-urls: %1$s
        listen-peer-urls: %2$s
        initial-advertise-peer-urls: %2$s
        unsafe-no-fsync: true
        log-level: error
        """.formatted(clientUrl, peerUrl));
        var _ = ConfiguredBudget.of(List.of("--config-file=" + config));
        run("--version");
        Process member = TrainingJvm.of("io.metastore.server.Main", "--config-file=" + config)
                .directory(directory.toFile())
                .inheritIO()
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(member::destroyForcibly, "stop-training"));
        try {
            fill();
            String snapshot = directory.resolve("snapshot.db").toString();
            run("snapshot", "save", snapshot, "--endpoints=" + clientUrl);
            run("snapshot", "status", snapshot);
            run("snapshot", "restore", snapshot, "--data-dir=" + directory.resolve("restored"));
        } finally {
            member.destroyForcibly().onExit().join();
        }
    }

    private void fill() {
        ManagedChannel channel = NettyChannelBuilder.forAddress(clientUrl.getHost(), clientUrl.getPort())
                .usePlaintext()
                .build();
        try {
            for (int i = 0; i < TRANSACTIONS; i++) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int j = 0; j < PUTS_PER_TRANSACTION; j++) {
                    // Some keys have several versions.
                    txn.addSuccessBuilder()
                            .getRequestPutBuilder()
                            .setKey(ByteString.copyFromUtf8("train/" + j + "/" + i * 3 / 4))
                            .setValue(ByteString.copyFrom(new byte[3 * j]));
                }
                var _ = KVGrpc.newBlockingStub(channel)
                        .withWaitForReady()
                        .withDeadlineAfter(5, TimeUnit.MINUTES)
                        .txn(txn.build());
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private static void run(String... line) throws IOException {
        if (Commands.run(List.of(line), Map.of(), (config, log) -> Commands.EXIT_FAILURE) != 0) {
            throw new IOException(String.join(" ", line) + " failed");
        }
    }
}
