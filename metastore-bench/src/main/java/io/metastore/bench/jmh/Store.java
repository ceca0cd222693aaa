package io.metastore.bench.jmh;

import io.metastore.bench.client.Requests;
import io.metastore.bench.server.Scratch;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * A state machine with 1,000 keys, recreated for each iteration so that history does not accumulate. It allows one
 * writer, so it is either per thread or {@link Shared} with readers.
 */
@State(Scope.Thread)
public class Store {
    private static final long TERM = 1;

    /** {@code rocksdb} or {@code memory}. Neither fsyncs, because durability comes from the Raft log, which is not involved here. */
    @Param("rocksdb")
    public String engine = "rocksdb";

    /** The store of a group of threads, one of which writes. */
    @State(Scope.Group)
    public static class Shared extends Store {}

    private Scratch directory;
    private KvEngine bytes;
    private StateMachine state;

    // Owned by the thread that writes.
    private long index;
    private long count;

    @Setup(Level.Iteration)
    public void open() throws IOException {
        directory = Scratch.in(Server.workDir());
        bytes = switch (engine) {
            case "memory" -> new MemoryEngine();
            case "rocksdb" -> RocksEngine.open(directory.path().resolve("state"), EngineConfig.DEFAULT);
            default -> throw new IllegalArgumentException("engine " + engine + ": rocksdb or memory");
        };
        state = StateMachine.open(bytes, MvccConfig.DEFAULT);
        index = 0;
        count = 0;
        for (int i = 0; i < Measured.KEYS; i++) {
            apply(new Command.Put(Requests.put(Requests.key("bench/store/", i), Measured.VALUE)));
        }
        commit();
    }

    /** Adds the command to the open batch. */
    Outcome apply(Command command) {
        return state.apply(command, index + 1, TERM).orThrow();
    }

    /** Writes and publishes the batch. */
    void commit() {
        state.commit(++index, TERM);
    }

    /** Returns the next sequence number, starting at 0. */
    long next() {
        return count++;
    }

    MvccStore reads() {
        return state.store();
    }

    @TearDown(Level.Iteration)
    public void close() throws IOException {
        state.close();
        bytes.close();
        directory.close();
    }
}
