package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.net.tls.TestCa.Issued;
import io.metastore.server.process.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("long")
@Timeout(120)
class RevokedSourceTest {
    private static final Duration BOUND = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    private final Logger log = (Logger) LoggerFactory.getLogger(Standby.class.getPackageName());
    private final CountDownLatch refused = new CountDownLatch(1);
    private final AppenderBase<ILoggingEvent> refusals = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            if (event.getFormattedMessage().contains("revoked (subject CN=source")) {
                refused.countDown();
            }
        }
    };

    @AfterEach
    void detach() {
        log.detachAppender(refusals);
    }

    @Test
    void standbyLeavesASourceWhileItsCertificateIsRevoked() throws Exception {
        refusals.start();
        log.addAppender(refusals);
        TestCa ca = new TestCa(directory, "ca");
        Issued stolen = ca.issue("source");
        Issued own = ca.issue("standby");
        Path list = directory.resolve("list");
        ca.revoke(list);
        try (MetaStoreServer source = member("source", ca, stolen).build().start();
                MetaStoreServer standby = member("standby", ca, own)
                        .option(Flag.CLIENT_CRL_FILE, list.toString())
                        .option(
                                Flag.STANDBY_OF,
                                "https://127.0.0.1:"
                                        + source.clientUrls().getFirst().getPort())
                        .option(Flag.STANDBY_CACERT, ca.certificate().toString())
                        .option(Flag.STANDBY_CERT, own.certificate().toString())
                        .option(Flag.STANDBY_KEY, own.key().toString())
                        .build()
                        .start()) {
            put(source, "before");
            Eventually.await(BOUND, () -> "the first key", () -> has(standby, "before"));

            ca.revoke(list, stolen);

            Eventually.await(BOUND, () -> "the refusal of the next connection", () -> refused.getCount() == 0);
            put(source, "after");
            assertThat(has(standby, "after")).isFalse();
            ca.revoke(list);
            Eventually.await(BOUND, () -> "the second key", () -> has(standby, "after"));
        }
    }

    private MetaStoreServer.Builder member(String name, TestCa ca, Issued own) {
        return MetaStoreServer.builder()
                .dataDir(directory.resolve(name))
                .engine(StorageEngine.MEMORY)
                .option(Flag.INITIAL_CLUSTER_TOKEN, name)
                .option(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.CERT_FILE, own.certificate().toString())
                .option(Flag.KEY_FILE, own.key().toString())
                .option(Flag.TRUSTED_CA_FILE, ca.certificate().toString());
    }

    private static void put(MetaStoreServer server, String key) {
        var _ = KVGrpc.newBlockingStub(server.channel())
                .put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build());
    }

    private static boolean has(MetaStoreServer server, String key) {
        try {
            return KVGrpc.newBlockingStub(server.channel())
                            .range(RangeRequest.newBuilder()
                                    .setKey(ByteString.copyFromUtf8(key))
                                    .build())
                            .getCount()
                    > 0;
        } catch (StatusRuntimeException stillCopying) {
            return false;
        }
    }
}
