package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Transaction;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DecoratedTransactionTest {
    private record Decorator(Transaction target) implements Transaction {
        @Override
        public Optional<KeyValue> get(String key) {
            return target.get(key);
        }

        @Override
        public List<KeyValue> getPrefix(String prefix) {
            return target.getPrefix(prefix);
        }

        @Override
        public void apply(Op write) {
            target.apply(write);
        }

        @Override
        public void require(Condition condition) {
            target.require(condition);
        }
    }

    @Test
    void queueLosesNoJobOrLetterThroughADecorator() throws Exception {
        try (MetaStore store = MetaStore.inMemory().start();
                WorkQueue queue = WorkQueue.on(store.client(), "q/");
                WorkQueue dead = queue.deadLetters()) {
            MetaStoreClient client = store.client();
            MetaStoreClient tenant = client.withNamespace("tenant/");
            byte[] large = new byte[(3 << 19) - 2000];

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> tenant.transact(tx -> queue.add(new Decorator(tx), "1", "")));
            assertRejected(
                    Reason.INVALID_REQUEST, () -> client.transact(tx -> queue.add(new Decorator(tx), "1", large)));
            boolean added = client.transact(tx -> queue.add(new Decorator(tx), "1", "February"));
            assertThat(added).isTrue();

            client.put("q/dead/jobs/1", "January");
            try (Claim letter = dead.take()) {
                boolean completed = letter.complete(tx -> queue.add(new Decorator(tx), "1", letter.value()));
                assertThat(completed).isFalse();
            }
            assertThat(dead.size()).isOne();
        }
    }
}
