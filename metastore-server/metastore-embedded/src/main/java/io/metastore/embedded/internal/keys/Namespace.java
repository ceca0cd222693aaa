package io.metastore.embedded.internal.keys;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.embedded.client.Change;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.WatchEvent;
import java.util.List;
import java.util.Optional;

/** Converts between the application's keys and the stored ones, which start with {@code root}. */
public record Namespace(ByteString root) {
    public static final Namespace NONE = new Namespace(ByteString.EMPTY);

    public Namespace child(String prefix) {
        return prefix.isEmpty() ? this : new Namespace(encode(prefix));
    }

    public ByteString encode(String key) {
        return root.concat(Keys.encode(key));
    }

    public Keys single(String key) {
        return new Keys(encode(key), ByteString.EMPTY);
    }

    public Keys prefix(String prefix) {
        ByteString start = encode(prefix);
        return new Keys(start, endOf(start));
    }

    public Keys prefixOrAll(String prefix) {
        return prefix.isEmpty() ? range("", "") : prefix(prefix);
    }

    Keys select(Query query) {
        return switch (query.kind()) {
            case KEY -> single(query.start());
            case PREFIX -> prefixOrAll(query.start());
            case RANGE -> range(query.start(), query.end());
        };
    }

    private Keys range(String start, String end) {
        ByteString first = start.isEmpty() ? root.concat(Keys.ZERO) : encode(start);
        if (end.isEmpty()) {
            return new Keys(first, endOf(root));
        }
        // No key is below a single zero byte, but etcd takes that end as no bound.
        return end.equals("\0") ? range("\1", "\1") : new Keys(first, encode(end));
    }

    /** The last byte cannot overflow, because UTF-8 has no 0xff (etcd: client/v3/op.go, getPrefix). */
    private static ByteString endOf(ByteString prefix) {
        if (prefix.isEmpty()) {
            return Keys.ZERO;
        }
        byte[] end = prefix.toByteArray();
        end[end.length - 1]++;
        return ByteString.copyFrom(end);
    }

    KeyValue decode(io.metastore.api.rpc.KeyValue stored) {
        return new StoredKeyValue(
                root.isEmpty()
                        ? stored
                        : stored.toBuilder()
                                .setKey(stored.getKey().substring(root.size()))
                                .build());
    }

    public List<KeyValue> all(RangeResponse response) {
        return response.getKvsList().stream().map(this::decode).toList();
    }

    public Optional<KeyValue> first(RangeResponse response) {
        return response.getKvsCount() == 0 ? Optional.empty() : Optional.of(decode(response.getKvs(0)));
    }

    public WatchEvent event(Event event) {
        KeyValue entry = decode(event.getKv());
        return new WatchEvent(
                entry.key(),
                entry.modRevision(),
                event.getType() == Event.EventType.DELETE ? Optional.empty() : Optional.of(entry));
    }

    public Change change(Event event) {
        WatchEvent plain = event(event);
        return new Change(
                plain.key(),
                plain.revision(),
                event.hasPrevKv() ? Optional.of(decode(event.getPrevKv())) : Optional.empty(),
                plain.current());
    }
}
