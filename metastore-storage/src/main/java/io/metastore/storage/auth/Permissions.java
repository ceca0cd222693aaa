package io.metastore.storage.auth;

import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.Role;
import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;

/** The keys that one role may read and write (etcd: server/auth/range_perm_cache.go). */
record Permissions(KeySet readable, KeySet writable) {
    static Permissions of(Role role) {
        List<KeyRange> reads = new ArrayList<>();
        List<KeyRange> writes = new ArrayList<>();
        for (Permission permission : role.getKeyPermissionList()) {
            KeyRange range = KeyRange.fromRequest(permission.getKey(), permission.getRangeEnd());
            switch (permission.getPermType()) {
                case READ -> reads.add(range);
                case WRITE -> writes.add(range);
                case READWRITE -> {
                    reads.add(range);
                    writes.add(range);
                }
                case UNRECOGNIZED -> {} // stored and shown, but it allows nothing, as in etcd
            }
        }
        return new Permissions(new KeySet(reads), new KeySet(writes));
    }
}
