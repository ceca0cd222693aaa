package io.metastore.server.internal.member.startup;

import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.LevelKeeper;
import io.metastore.storage.state.Command;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** Connects the {@link LevelKeeper} to a running member. */
final class LevelHost implements LevelKeeper.Host {
    private final DataDirectory data;
    private final Replica replica;
    private volatile int mark;

    LevelHost(DataDirectory data, Replica replica) throws StartException {
        this.data = data;
        this.replica = replica;
        this.mark = Identity.levelOf(data);
    }

    @Override
    public int mark() {
        return mark;
    }

    @Override
    public void mark(int level) throws StartException {
        // A failed write may leave either mark, so the lower one counts until a write has succeeded.
        if (level != mark || level != Identity.levelOf(data)) {
            mark = Math.min(mark, level);
            Identity.read(data).write(data, level);
            mark = level;
        }
    }

    @Override
    public void purgeLog() throws ExecutionException, InterruptedException {
        // Raft truncates the log up to the previous snapshot, and needs a new entry for the next one.
        replica.raft().snapshotNow().get();
        commit(new Command.NoOp());
        replica.raft().snapshotNow().get();
    }

    @Override
    public void commit(Command command) throws ExecutionException, InterruptedException {
        var _ = replica.proposer().submitTogether(List.of(command)).get().orThrow();
    }
}
