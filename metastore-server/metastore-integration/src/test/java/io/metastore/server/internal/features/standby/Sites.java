package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Condition;
import io.metastore.server.process.Members;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** An etcd and its packaged standby, with the actions of an operator. */
final class Sites implements AutoCloseable {
    final ProcessMember source;
    final ProcessCluster standby;
    final Client theirs;
    final Client ours;

    private final Path directory;
    private final Program metastore;
    private List<String> flags = List.of();

    Sites(Path directory, int members, String engine, Condition condition) {
        this.directory = directory;
        metastore = Binaries.metastore()
                .withAssertions()
                .withFlags(
                        "--memory-budget=268435456", "--standby-verify-interval=200ms", "--storage-engine=" + engine);
        source = new ProcessMember(etcd(), directory.resolve("source")).under(condition);
        standby =
                ProcessCluster.of(metastore, directory.resolve("standby"), members, member -> member.under(condition));
        theirs = new Client(List.of(source.clientUrl()));
        ours = new Client(Members.ofProcesses(standby).urls());
    }

    static Program etcd() {
        return Binaries.etcd().withFlags("--bcrypt-cost=4");
    }

    /** Runs the standby with the right flags. */
    void follow() {
        runStandby("--standby-of=" + source.clientUrl());
    }

    /** Starts the members that are down or have other flags. */
    void runStandby(String... newFlags) {
        if (!flags.equals(List.of(newFlags))) {
            killStandby();
            flags = List.of(newFlags);
            standby.members().forEach(member -> member.runBy(metastore.withFlags(newFlags)));
        }
        Members.ofProcesses(standby).start();
    }

    void killStandby() {
        standby.members().stream().filter(ProcessMember::isAlive).forEach(ProcessMember::kill);
    }

    Path saveSource() throws Exception {
        Path file = directory.resolve(UUID.randomUUID() + ".db");
        theirs.saveSnapshot(file);
        return file;
    }

    /** Kills the member and deletes its data. It keeps its cluster ID, which depends only on its flags. */
    static void wipe(ProcessMember member) throws IOException {
        member.kill();
        MoreFiles.deleteRecursively(member.dataDir(), RecursiveDeleteOption.ALLOW_INSECURE);
    }

    void restore(ProcessMember member, Path snapshot, String... options) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Binaries.etcdutl().toString(),
                "snapshot",
                "restore",
                snapshot.toString(),
                "--data-dir=" + member.dataDir(),
                "--name=" + member.memberName(),
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                "--initial-cluster=" + member.memberName() + "=" + member.peerUrl()));
        command.addAll(List.of(options));
        Path log = directory.resolve("restore.log");
        int exit = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start()
                .waitFor();
        assertThat(exit).as(Files.readString(log)).isZero();
        member.start();
    }

    ProcessMember newEtcd() {
        return new ProcessMember(etcd(), directory.resolve(UUID.randomUUID().toString()));
    }

    /** Restores the snapshot to a new etcd. */
    List<String> keysIn(Path snapshot) throws Exception {
        try (ProcessMember restored = newEtcd()) {
            restore(restored, snapshot);
            try (Client client = new Client(List.of(restored.clientUrl()))) {
                return client.keys(false);
            }
        }
    }

    @Override
    public void close() {
        ours.close();
        theirs.close();
        source.close();
        standby.close();
    }
}
