package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.metastore.raft.internal.rpc.MemberNodeOptions;
import io.metastore.raft.internal.rpc.TransportRpcClient;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import jdk.jfr.consumer.RecordingStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks for resources that a stopped member leaks, and for unwanted classes on the class path. */
@Timeout(60)
@Tag("long")
class RaftResourceLeakTest {

    /** Threads that jraft shares among all members in the JVM. They exit within a minute. */
    private static final List<String> SHARED =
            List.of("JRaft-Group-Default-Executor", "JRaft-Internal-Closure-Executor", "JRaft-Rpc-Closure-Executor");

    @TempDir
    Path dir;

    private static List<String> threadsBesides(Set<Thread> before) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && thread.isAlive())
                .map(Thread::getName)
                .filter(name -> SHARED.stream().noneMatch(name::startsWith))
                .toList();
    }

    /** Flight Recorder suspends threads with SIGUSR2, whose handler jraft would replace. */
    @Test
    void flightRecorderKeepsSampling() throws Exception {
        new LocalGroup(dir, 1).startAll().close();
        AtomicBoolean sampled = new AtomicBoolean();
        try (RecordingStream recording = new RecordingStream()) {
            recording.enable("jdk.ExecutionSample").withPeriod(Duration.ofMillis(10));
            recording.onEvent("jdk.ExecutionSample", sample -> sampled.set(true));
            recording.startAsync();

            long end = System.nanoTime() + Duration.ofSeconds(20).toNanos();
            while (!sampled.get() && System.nanoTime() - end < 0) {
                Thread.onSpinWait(); // only a thread that runs is sampled
            }
        }
        assertThat(sampled).isTrue();
    }

    @Test
    void aStoppedGroupLeavesNoThreadAndNoOpenFile() throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        LocalGroup group = new LocalGroup(dir, 3).startAll();
        group.addMany(1000);
        for (RaftNode node : group.running().values()) {
            node.snapshotNow().get();
        }
        assertThat(group.read(group.awaitFollower()).get()).isGreaterThanOrEqualTo(1000);
        group.close();
        eventually(
                "no thread: " + threadsBesides(before),
                () -> threadsBesides(before).isEmpty());
        OpenFiles.assertNoneUnder(dir);
    }

    @Test
    @Tag("slow")
    @Timeout(120)
    void sharedThreadsExitWithinAboutAMinute() throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 3).startAll()) {
            group.addMany(1000);
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
        while (hasSharedThreads() && System.nanoTime() < deadline) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
        assertThat(hasSharedThreads()).isFalse();
    }

    private static boolean hasSharedThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> SHARED.stream().anyMatch(thread.getName()::startsWith));
    }

    @Test
    void failedStartLeaksNoResources() throws Exception {
        LocalGroup group = new LocalGroup(dir, 1).startAll();
        group.addMany(10);
        group.stop(1);
        Files.writeString(group.dirOf(1).resolve("meta").resolve("vote"), "x");
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        assertThatThrownBy(() -> group.start(1)).isInstanceOf(RaftStartException.class);
        eventually(
                "no thread: " + threadsBesides(before),
                () -> threadsBesides(before).isEmpty());
        OpenFiles.assertNoneUnder(dir);
    }

    @Test
    void membersCallEachOtherThroughTheirTransportOnly() {
        assertThat(RpcFactoryHelper.rpcFactory()).isInstanceOf(TransportRpcFactory.class);
        var member = new MemberNodeOptions(null);
        var factory = RpcFactoryHelper.rpcFactory();
        assertThat(factory.createRpcClient(factory.defaultJRaftClientConfigHelper(member)))
                .isInstanceOf(TransportRpcClient.class);
    }

    @Test
    void nothingOnTheClassPathReadsJavaObjectsFromPeers() {
        for (String name : List.of("com.caucho.hessian.io.HessianInput", "com.caucho.hessian.io.Hessian2Input")) {
            assertThatThrownBy(() -> Class.forName(name)).isInstanceOf(ClassNotFoundException.class);
        }
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            assertThat(Path.of(entry).getFileName().toString())
                    .doesNotContain("hessian")
                    .doesNotContain("netty-all");
        }
    }
}
