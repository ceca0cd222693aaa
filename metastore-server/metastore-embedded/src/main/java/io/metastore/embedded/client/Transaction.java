package io.metastore.embedded.client;

import java.util.List;
import java.util.Optional;

/**
 * One run of a function in {@link MetaStoreClient#transact}. Its reads see one revision of the store, and its own writes. The
 * writes are sent when the function returns. Not thread-safe, and valid only during that run.
 *
 * <p>If it writes, the cluster's {@code --max-txn-ops} limits it: by default to 127 writes, and to 127 keys read, prefixes read
 * and conditions together.
 */
public interface Transaction {
    /** Reads a key. After this transaction has written it, its revisions and version are 0. */
    Optional<KeyValue> get(String key);

    /**
     * Reads a decimal number. An absent key counts as 0.
     *
     * @throws RejectedException if the key has another value
     */
    default long getLong(String key) {
        try {
            return Long.parseLong(get(key).map(KeyValue::value).orElse("0").strip());
        } catch (NumberFormatException other) {
            throw new RejectedException(
                    MetaStoreException.Reason.INVALID_REQUEST,
                    "the value of " + key + " is not a 64-bit decimal number");
        }
    }

    /** Reads the keys with a prefix, which must be UTF-8, in byte order. A key that another client adds is a conflict too. */
    List<KeyValue> getPrefix(String prefix);

    default void put(String key, String value) {
        apply(Op.put(key, value));
    }

    default void put(String key, byte[] value) {
        apply(Op.put(key, value));
    }

    /** Writes a number in decimal, for {@link #getLong}. */
    default void put(String key, long value) {
        put(key, Long.toString(value));
    }

    default void put(String key, String value, Lease lease) {
        apply(Op.put(key, value, lease));
    }

    default void put(String key, byte[] value, Lease lease) {
        apply(Op.put(key, value, lease));
    }

    default void delete(String key) {
        apply(Op.delete(key));
    }

    /**
     * Adds a put, a replacement or a deletion. Deleting a prefix reads it, and deletes each key.
     *
     * @throws IllegalArgumentException if the operation is a read
     */
    void apply(Op write);

    /**
     * Commits only if the condition is true then, before this transaction's writes; for example, a lock's {@link Lock#guard}.
     * Otherwise {@code transact} throws {@link RejectedException} with the reason {@code CONDITION_FAILED}.
     */
    void require(Condition condition);
}
