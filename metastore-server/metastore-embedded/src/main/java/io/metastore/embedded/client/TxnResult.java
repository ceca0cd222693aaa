package io.metastore.embedded.client;

import io.metastore.embedded.internal.keys.StoredKeyValue;
import io.metastore.embedded.internal.keys.TxnReads;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The result of a {@link Txn}.
 *
 * @param succeeded whether all conditions were true
 * @param revision the store's revision after the transaction
 * @param reads the result of the last read of each key in the branch that ran. {@link Op#getPrefix} reads the keys that it
 *     finds, and the prefix itself.
 */
public record TxnResult(boolean succeeded, long revision, Map<String, Optional<KeyValue>> reads) {
    public TxnResult {
        reads = reads instanceof TxnReads ? reads : Map.copyOf(reads);
    }

    /**
     * Returns the key as the transaction read it, or empty if it did not exist.
     *
     * @throws IllegalArgumentException if the branch that ran did not read the key
     */
    public Optional<KeyValue> get(String key) {
        Optional<KeyValue> read = reads.get(key);
        if (read == null) {
            throw new IllegalArgumentException("the branch that ran did not read the key " + key);
        }
        return read;
    }

    /**
     * Returns the keys that {@link Op#getPrefix} found, in byte order.
     *
     * @throws IllegalArgumentException if the branch that ran did not read the prefix
     * @throws IllegalStateException if a key is not UTF-8
     */
    public List<KeyValue> getPrefix(String prefix) {
        if (!(reads instanceof TxnReads known ? known.covers(prefix) : reads.containsKey(prefix))) {
            throw new IllegalArgumentException("the branch that ran did not read the prefix " + prefix);
        }
        reads.values().stream()
                .flatMap(Optional::stream)
                .filter(entry -> entry.key().startsWith(prefix))
                .flatMap(entry -> StoredKeyValue.nameIfNotText(entry).stream())
                .forEach(name -> {
                    throw new IllegalStateException("the prefix has a key that is not UTF-8: " + name);
                });
        return reads.values().stream()
                .flatMap(Optional::stream)
                .filter(entry -> entry.key().startsWith(prefix))
                .sorted(Comparator.comparing(KeyValue::keyBytes, Arrays::compareUnsigned))
                .toList();
    }
}
