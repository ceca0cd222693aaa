package io.metastore.server.internal.services.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.base.metrics.Scrape;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.server.internal.base.metrics.slowlog.SlowCalls;
import io.metastore.server.internal.process.logging.TestLogging;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(60)
class SlowRequestsTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");
    private static final ByteString SECRET = ByteString.copyFromUtf8("secret");
    private static final Logger APPLIES = (Logger) LoggerFactory.getLogger(SlowApplies.class);
    private static final Logger CALLS = (Logger) LoggerFactory.getLogger(SlowCalls.class);

    @TempDir
    Path directory;

    private final ListAppender<ILoggingEvent> applies = new ListAppender<>();
    private final ListAppender<ILoggingEvent> calls = new ListAppender<>();
    /** The final value of the slow apply metric. */
    private double slowApplies;

    @BeforeEach
    void listen() {
        applies.start();
        calls.start();
        APPLIES.addAppender(applies);
        CALLS.addAppender(calls);
    }

    @AfterEach
    void stop() {
        APPLIES.detachAppender(applies);
        CALLS.detachAppender(calls);
    }

    @Test
    void slowCallIsLoggedWithEtcdsMessage() throws Exception {
        sendRequests(Map.of(Flag.WARNING_UNARY_REQUEST_DURATION, "1ns")); // 0 stands for the default

        assertThat(logged(applies)).isEmpty();
        List<Map<String, String>> logged = logged(calls);
        assertThat(logged)
                .allSatisfy(line -> assertThat(line)
                        .containsEntry("msg", "request stats")
                        .containsKeys(
                                "start time",
                                "time spent",
                                "remote",
                                "response type",
                                "request count",
                                "request size",
                                "response count",
                                "response size",
                                "request content"));
        assertThat(logged)
                .anySatisfy(line -> assertThat(line)
                        .containsEntry("response type", "/etcdserverpb.KV/Put")
                        .containsEntry("request count", "1")
                        .containsEntry("request content", "key: \"key\" value_size:6"))
                .anySatisfy(line -> assertThat(line)
                        .containsEntry("response type", "/etcdserverpb.KV/Range")
                        .containsEntry("response count", "1")
                        .containsEntry("request content", "key: \"key\""))
                .anySatisfy(line -> assertThat(line.get("request content"))
                        .startsWith("compare:<target: VALUE")
                        .contains("success:<request_put:<key: \"key\" value_size:6>>"));
        assertThat(logged.toString()).doesNotContain("secret");
    }

    @Test
    void slowApplyIsLoggedWithEtcdsMessage() throws Exception {
        sendRequests(Map.of(Flag.WARNING_APPLY_DURATION, "0"));

        assertThat(slowApplies).isPositive();
        assertThat(logged(calls)).isEmpty();
        List<Map<String, String>> logged = logged(applies);
        assertThat(logged)
                .allSatisfy(line -> assertThat(line)
                        .containsEntry("msg", "apply request took too long")
                        .containsEntry("expected-duration", "0.000µs")
                        .containsKeys("took", "prefix", "request", "response"))
                .anySatisfy(line -> assertThat(line.get("request")).isEqualTo("Put:<key: \"key\" value_size:6>"))
                .anySatisfy(line -> assertThat(line)
                        .containsEntry("prefix", "read-only range ")
                        .containsEntry("request", "key: \"key\""));
        assertThat(logged.toString()).doesNotContain("secret");
    }

    @Test
    void fastRequestIsNotLogged() throws Exception {
        sendRequests(Map.of(Flag.WARNING_APPLY_DURATION, "1h", Flag.WARNING_UNARY_REQUEST_DURATION, "1h"));

        assertThat(slowApplies).isZero();
        assertThat(logged(applies)).isEmpty();
        assertThat(logged(calls)).isEmpty();
    }

    private void sendRequests(Map<Flag, String> options) throws Exception {
        Map<Flag, String> all =
                new HashMap<>(Map.of(Flag.WARNING_APPLY_DURATION, "1h", Flag.WARNING_UNARY_REQUEST_DURATION, "1h"));
        all.putAll(options);
        try (EmbeddedMember member = EmbeddedMember.start(directory, StorageEngine.MEMORY, all)) {
            applies.list.clear();
            calls.list.clear();
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel());
            PutRequest put =
                    PutRequest.newBuilder().setKey(KEY).setValue(SECRET).build();
            kv.put(put);
            kv.range(RangeRequest.newBuilder().setKey(KEY).build());
            kv.txn(TxnRequest.newBuilder()
                    .addCompare(Compare.newBuilder()
                            .setTarget(Compare.CompareTarget.VALUE)
                            .setKey(KEY)
                            .setValue(SECRET))
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .build());
            slowApplies = Scrape.of(member.server().clientEndpoints().get(0)).value("etcd_server_slow_apply_total");
        }
    }

    private static List<Map<String, String>> logged(ListAppender<ILoggingEvent> appender) {
        return List.copyOf(appender.list).stream()
                .map(event -> {
                    Map<String, String> line = new HashMap<>();
                    JsonParser.parseString(TestLogging.json(event))
                            .getAsJsonObject()
                            .asMap()
                            .forEach((name, value) -> line.put(name, value.getAsString()));
                    assertThat(event.getFormattedMessage())
                            .as("a log pattern without structured fields shows the request too")
                            .contains(line.getOrDefault("request content", line.get("request")));
                    return line;
                })
                .toList();
    }
}
