package io.metastore.server.internal.features.console;

import com.google.common.base.Suppliers;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An authenticated console user, with the permissions that held when the query began. */
record Viewer(AuthState auth, Caller caller, Supplier<List<KeyRange>> ranges) {
    /** The widest range that a request can name, since no key is empty. */
    private static final KeyRange EVERY_KEY = new KeyRange(Key.of(new byte[] {0}), null);

    record Scope(Key key, boolean isPrefix) {}

    /** Fails like a Range request if the token is missing, invalid or older than the auth revision. */
    static Viewer authenticate(Access access, @Nullable String authorization) {
        AuthState auth = access.state();
        Caller caller = access.callerOfHeader(authorization, auth);
        EtcdError refusal = auth.refusalToRead(caller, KeyRange.ALL);
        if (refusal != EtcdError.PERMISSION_DENIED) {
            Access.require(refusal);
        }
        return new Viewer(auth, caller, Suppliers.memoize(() -> auth.readableRanges(caller.user())));
    }

    /** True for the root role, and for everybody while auth is disabled. */
    boolean isAdmin() {
        return auth.refusalToAdminister(caller) == null;
    }

    long readableKeyCount(MvccStore store) {
        return readableRanges().stream()
                .mapToLong(range -> store.count(range, 0))
                .sum();
    }

    /** The first prefix that the user may read, or else the first key. Null if the user may read all keys, or none. */
    @Nullable
    Scope firstReadable() {
        if (auth.mayRead(caller.user(), EVERY_KEY)) {
            return null;
        }
        List<Key> starts = readableRanges().stream().map(KeyRange::start).toList();
        for (Key start : starts) {
            if (auth.mayRead(caller.user(), KeyRange.ofPrefix(start))) {
                return new Scope(start, true);
            }
        }
        return starts.isEmpty() ? null : new Scope(starts.getFirst(), false);
    }

    List<KeyRange> readableRanges() {
        return ranges.get();
    }
}
