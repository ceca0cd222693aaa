package io.metastore.embedded.client;

import java.util.Optional;

/**
 * A put or a deletion of a watched key.
 *
 * @param key the key, decoded as UTF-8
 * @param revision the revision of the change; all events of a transaction share it
 * @param current the new version, or empty if the key was deleted
 */
public record WatchEvent(String key, long revision, Optional<KeyValue> current) {
    public boolean isDelete() {
        return current.isEmpty();
    }
}
