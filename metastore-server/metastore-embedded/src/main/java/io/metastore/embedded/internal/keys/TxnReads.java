package io.metastore.embedded.internal.keys;

import io.metastore.embedded.client.KeyValue;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The reads of a transaction by key, and which prefixes they cover completely. Immutable. */
public final class TxnReads extends AbstractMap<String, Optional<KeyValue>> {
    private final Map<String, Optional<KeyValue>> byKey;
    private final List<String> prefixes;

    TxnReads(Map<String, Optional<KeyValue>> byKey, List<String> prefixes) {
        this.byKey = Map.copyOf(byKey);
        this.prefixes = List.copyOf(prefixes);
    }

    public boolean covers(String prefix) {
        return prefixes.stream().anyMatch(prefix::startsWith);
    }

    @Override
    @SuppressWarnings("NullableOptional") // the contract of Map
    public @Nullable Optional<KeyValue> get(Object key) {
        return byKey.get(key);
    }

    @Override
    public boolean containsKey(Object key) {
        return byKey.containsKey(key);
    }

    @Override
    public Set<Entry<String, Optional<KeyValue>>> entrySet() {
        return byKey.entrySet();
    }
}
