package io.metastore.server.process;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Several members of one cluster, each a process, on loopback. */
public final class ProcessCluster implements AutoCloseable {

    private final List<ProcessMember> members = new ArrayList<>();
    private final List<ProcessMember> learners = new ArrayList<>();
    private final Program program;
    private final Path directory;

    public ProcessCluster(Program program, Path directory, int size) {
        this(program, directory, size, ProcessMember::peerPort);
    }

    /** Creates a cluster whose members advertise a different peer port, such as that of a proxy. */
    public ProcessCluster(Program program, Path directory, int size, ToIntFunction<ProcessMember> advertisedPort) {
        this(program, directory, size, (Consumer<ProcessMember>)
                member -> member.advertising(advertisedPort.applyAsInt(member)));
    }

    /** Creates a cluster and lets {@code prepare} set each member's TLS, ports or condition. */
    public static ProcessCluster of(Program program, Path directory, int size, Consumer<ProcessMember> prepare) {
        return new ProcessCluster(program, directory, size, prepare);
    }

    private ProcessCluster(Program program, Path directory, int size, Consumer<ProcessMember> prepare) {
        this.program = program;
        this.directory = directory;
        for (int i = 1; i <= size; i++) {
            ProcessMember member = new ProcessMember(program, directory.resolve("m" + i)).named("m" + i);
            prepare.accept(member);
            members.add(member);
        }
        members.forEach(member -> member.inCluster(initialCluster(), "new"));
    }

    /** Prepares one more process. The caller adds it to the running cluster as a learner, and starts it. */
    public ProcessMember newLearner(ToIntFunction<ProcessMember> advertisedPort) {
        String name = "learner" + (learners.size() + 1);
        ProcessMember learner = new ProcessMember(program, directory.resolve(name)).named(name);
        learners.add(learner.advertising(advertisedPort.applyAsInt(learner)));
        // The --initial-cluster of a member that joins or is replaced later must list all members.
        processes().forEach(member -> member.inCluster(initialCluster(), "existing"));
        return learner;
    }

    /** Prepares one more process, which {@code --initial-cluster} does not list. It counts as a learner here. */
    public ProcessMember newReplica(Consumer<ProcessMember> prepare) {
        String name = "m" + (processes().count() + 1);
        ProcessMember replica = new ProcessMember(program, directory.resolve(name)).named(name);
        prepare.accept(replica);
        learners.add(replica.inCluster(listOf(members.stream()), "auto"));
        return replica;
    }

    /** Returns the learners, which {@link #members} does not include. */
    public List<ProcessMember> learners() {
        return List.copyOf(learners);
    }

    private Stream<ProcessMember> processes() {
        return Stream.concat(members.stream(), learners.stream());
    }

    private String initialCluster() {
        return listOf(processes());
    }

    private static String listOf(Stream<ProcessMember> members) {
        return members.map(member -> member.memberName() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
    }

    /** Starts all members and waits until they serve. */
    public ProcessCluster start() {
        members.forEach(ProcessMember::launch);
        members.forEach(ProcessMember::awaitReady);
        return this;
    }

    public ProcessMember member(int index) {
        return members.get(index);
    }

    public List<ProcessMember> members() {
        return List.copyOf(members);
    }

    String endpoints() {
        return String.join(",", members.stream().map(ProcessMember::endpoint).toList());
    }

    @Override
    public void close() {
        processes().filter(ProcessMember::isAlive).forEach(ProcessMember::kill); // kill all first: close() may throw
        processes().forEach(ProcessMember::close);
    }
}
