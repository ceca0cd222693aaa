package io.metastore.server.internal.base.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.Flag;
import io.metastore.server.config.Options;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.process.Requests;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class MemoryBudgetTest {
    private static final long MIB = 1 << 20;
    private static final MemoryBudget PROCESS = new MemoryBudget(900 * MIB, 400 * MIB, 100 * MIB);

    private static MemoryBudget budget(long bytes, String engine) throws ConfigException {
        Options options = Options.of(Map.of(Flag.MEMORY_BUDGET, Long.toString(bytes), Flag.STORAGE_ENGINE, engine));
        return MemoryBudget.of(ServerConfig.from(options), PROCESS);
    }

    @Test
    void partsAddUpToTheBudget() throws Exception {
        MemoryBudget expected = new MemoryBudget(64 * MIB, 32 * MIB, 32 * MIB);
        assertThat(budget(128 * MIB, "rocksdb")).isEqualTo(expected);
        assertThat(budget(128 * MIB, "memory")).isEqualTo(expected);
    }

    @Test
    void processLimitsAreDefaultAndUpperBound() throws Exception {
        assertThat(budget(0, "rocksdb")).isEqualTo(PROCESS);
        assertThat(budget(1L << 40, "rocksdb")).isEqualTo(PROCESS);
        assertThat(budget(0, "memory")).isEqualTo(new MemoryBudget(600 * MIB, 400 * MIB, 300 * MIB));
    }

    @Test
    void rejectsBudgetBelowMinimum() {
        assertThatThrownBy(() -> budget(512, "rocksdb"))
                .hasMessageContaining("--memory-budget: 512 bytes is below the minimum");
    }

    @Test
    void fullInMemoryEngineRaisesNoSpaceAndRecoversAfterCompaction(@TempDir Path directory) throws Exception {
        try (MetaStoreServer server = MetaStoreServer.builder()
                .dataDir(directory)
                .engine(ServerConfig.StorageEngine.MEMORY)
                .option(Flag.UNSAFE_NO_FSYNC, "true")
                .option(Flag.MEMORY_BUDGET, Long.toString(32 * MIB))
                .build()
                .start()) {
            ManagedChannel channel = server.channel();
            var kv = KVGrpc.newBlockingStub(channel);
            var maintenance = MaintenanceGrpc.newBlockingStub(channel);
            PutRequest put = Requests.put("k", new byte[1 << 20]);
            for (int i = 0; i < 8; i++) {
                kv.put(put);
            }

            assertThatThrownBy(() -> kv.put(put)).hasMessageContaining("database space exceeded");
            AlarmMember alarm =
                    maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarms(0);
            assertThat(alarm.getAlarm()).isEqualTo(AlarmType.NOSPACE);
            assertThat(kv.range(RangeRequest.newBuilder().setKey(put.getKey()).build())
                            .getKvs(0)
                            .getVersion())
                    .isEqualTo(8);

            kv.compact(Requests.compact(9, true));
            maintenance.alarm(
                    Requests.alarm(AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.NOSPACE, alarm.getMemberID()));
            assertThat(kv.put(put).getHeader().getRevision()).isEqualTo(10);
            channel.shutdownNow();
        }
    }

    @Test
    void threadsFollowBothCoresAndMemory() {
        assertThat(new MemoryBudget(90L << 20, 0, 0).cores(128)).isEqualTo(2);
        assertThat(new MemoryBudget(512L << 20, 0, 0).cores(64)).isEqualTo(16);
        assertThat(new MemoryBudget(8L << 30, 0, 0).cores(64)).isEqualTo(64);
        assertThat(new MemoryBudget(8L << 30, 0, 0).cores(1)).isEqualTo(1);
    }
}
