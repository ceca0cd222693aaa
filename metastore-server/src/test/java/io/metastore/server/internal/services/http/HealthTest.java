package io.metastore.server.internal.services.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.services.http.Health.Check;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.StateMachine;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(30)
class HealthTest {
    private final List<Runnable> reads = new ArrayList<>();

    @Test
    void readThatCannotBlockCompletesOnTheCallingThread() {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            assertThat(checkRead(state)).isCompletedWithValue("");
        }
    }

    /** Reads block while a member installs a snapshot, and the event loop serves other clients too. */
    @Test
    void stateIsNotReadOnTheCallingThreadDuringARestore(@TempDir Path directory) {
        List<Runnable> duringRestore = new ArrayList<>();
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(beforeRestore(engine, duringRestore), MvccConfig.DEFAULT)) {
            List<CompletableFuture<String>> results = new ArrayList<>();
            duringRestore.add(() -> results.add(checkRead(state)));
            engine.checkpoint(directory.resolve("checkpoint"));

            state.store().restore(directory.resolve("checkpoint"));

            assertThat(results.get(0)).isNotDone();
            reads.remove(0).run();
            assertThat(results.get(0)).isCompletedWithValue("");
        }
    }

    private CompletableFuture<String> checkRead(StateMachine state) {
        return new Health(state, null, null, () -> true, reads::add, Optional::empty).check(Check.SERIALIZABLE_READ);
    }

    private static KvEngine beforeRestore(KvEngine engine, List<Runnable> actions) {
        return (KvEngine) Proxy.newProxyInstance(
                KvEngine.class.getClassLoader(), new Class<?>[] {KvEngine.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("restore")) {
                        actions.forEach(Runnable::run);
                    }
                    return method.invoke(engine, arguments);
                });
    }
}
