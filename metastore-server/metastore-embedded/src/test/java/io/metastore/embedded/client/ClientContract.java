package io.metastore.embedded.client;

import io.metastore.embedded.SecretScanner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The behaviour that all clients share. Each subclass runs it against one kind of backend. */
@Execution(ExecutionMode.CONCURRENT)
abstract class ClientContract {
    private final Backend backend;

    ClientContract(Backend backend) {
        this.backend = backend;
    }

    @AfterEach
    void closeBackend() throws Exception {
        backend.close();
        SecretScanner.assertNothingFound();
    }

    @Nested
    class KeyValues extends KeyValueContract {
        KeyValues() {
            super(backend);
        }
    }

    @Nested
    class Watches extends WatchContract {
        Watches() {
            super(backend);
        }
    }

    @Nested
    class Coordination extends CoordinationContract {
        Coordination() {
            super(backend);
        }
    }

    @Nested
    class Administration extends AdminContract {
        Administration() {
            super(backend);
        }
    }

    @Nested
    class Recipes extends RecipeContract {
        Recipes() {
            super(backend);
        }
    }

    @Nested
    class Queues extends QueueContract {
        Queues() {
            super(backend);
        }
    }

    @Nested
    class Transactions extends TransactContract {
        Transactions() {
            super(backend);
        }
    }
}
