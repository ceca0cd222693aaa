package io.metastore.server.internal.features.console;

import com.google.common.base.Suppliers;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An authenticated console user, with the permissions that held when the query began. */
record Viewer(AuthState auth, Caller caller, Supplier<List<KeyRange>> ranges) {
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

    List<KeyRange> readableRanges() {
        return ranges.get();
    }
}
