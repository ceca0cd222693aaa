package io.metastore.embedded.internal.transactions;

import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.client.Txn;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Marks the threads that are running a transaction's function. A write of their own would be repeated after each conflict. */
public final class FunctionScope {
    private static final ScopedValue<Optional<Attempt>> INSIDE = ScopedValue.newInstance();

    private FunctionScope() {}

    /** Rejects a call that commits on its own, and names the one that joins the transaction. */
    public static void requireOutside(String call, String replacement) {
        if (current().isPresent()) {
            throw new IllegalStateException(
                    call + " would commit on its own, in every run of the transaction's function: call " + replacement
                            + " instead");
        }
    }

    /** Rejects a {@link Txn} that can write. */
    public static void requireOutside(Txn txn) {
        if (current().isPresent()
                && Stream.concat(txn.onSuccess().stream(), txn.onFailure().stream())
                        .anyMatch(op -> op.kind() != Op.Kind.GET)) {
            requireOutside("commit", "tx.require and tx.apply");
        }
    }

    /** Returns the run that a transaction records to, also if an application's decorator has wrapped it. Empty for a mock. */
    static Optional<Attempt> attemptOf(Transaction tx) {
        return tx instanceof Attempt attempt ? Optional.of(attempt) : current();
    }

    /** Runs code inside this run's function, or outside of any if it is null. */
    static <T extends @Nullable Object> T run(@Nullable Attempt inside, Supplier<T> code) {
        return ScopedValue.where(INSIDE, Optional.ofNullable(inside)).call(code::get);
    }

    private static Optional<Attempt> current() {
        return INSIDE.orElse(Optional.empty());
    }
}
