package io.metastore.server.process;

import java.util.List;

/** A cluster whose members keep their ports across crashes. */
public interface Members extends AutoCloseable {
    List<String> urls();

    void kill(int member);

    /** Leaves the member's connections open but silent, if it is a process. Kill it afterwards. */
    default void freeze(int member) {}

    /** Starts all members that are down, and waits until they serve. */
    void start();

    @Override
    void close();

    static Members ofProcesses(ProcessCluster cluster) {
        return new Members() {
            @Override
            public List<String> urls() {
                return cluster.members().stream().map(ProcessMember::clientUrl).toList();
            }

            @Override
            public void kill(int member) {
                cluster.member(member).kill();
            }

            @Override
            public void freeze(int member) {
                cluster.member(member).pause();
            }

            @Override
            public void start() {
                List<ProcessMember> down = cluster.members().stream()
                        .filter(member -> !member.isAlive())
                        .toList();
                down.forEach(ProcessMember::launch);
                down.forEach(ProcessMember::awaitReady);
            }

            @Override
            public void close() {
                cluster.close();
            }
        };
    }
}
