package io.metastore.embedded.client;

import java.util.Optional;

/**
 * A {@link WatchEvent} with the version that it replaced.
 *
 * @param key the key, decoded as UTF-8
 * @param revision the revision of the change; all changes of a transaction share it
 * @param previous the old version, or empty if the key is new or the revision before the change is compacted
 * @param current the new version, or empty if the key was deleted
 */
public record Change(String key, long revision, Optional<KeyValue> previous, Optional<KeyValue> current) {
    public boolean isDelete() {
        return current.isEmpty();
    }
}
