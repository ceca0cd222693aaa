package io.metastore.server.internal.services.grpc.auth;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.util.concurrent.RateLimiter;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.base.auth.SimpleTokens;
import io.metastore.server.internal.base.auth.Tokens;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Ends simple tokens, which etcd's API cannot do. Thread-safe; never blocks. */
public final class Logouts {
    private final AuthStore store;
    private final Tokens tokens;
    private final Function<Command, CompletableFuture<Outcome>> submit;

    /** A token that has idled out here can be valid on other members. Anyone can invent one, so their rate is limited. */
    private final RateLimiter unknownTokens = RateLimiter.create(1);

    public Logouts(AuthStore store, Tokens tokens, Function<Command, CompletableFuture<Outcome>> submit) {
        this.store = store;
        this.tokens = tokens;
        this.submit = submit;
    }

    /**
     * Ends the token in an {@code Authorization} header, and with a console's token all console logins of its user. Without
     * a quorum, the result fails and only this member ends the tokens and their streams.
     *
     * @return false for a JWT, which stays valid until it expires
     */
    public CompletableFuture<Boolean> logOut(@Nullable String authorization) {
        String token = Credentials.ofAuthorization(authorization).token();
        if (token == null || !store.state().enabled()) {
            return completedFuture(true);
        }
        if (!(tokens instanceof SimpleTokens simple)) {
            return completedFuture(false);
        }
        if (simple.sessionOf(token) == null && !(SimpleTokens.isWellFormed(token) && unknownTokens.tryAcquire())) {
            return CompletableFuture.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception());
        }
        store.logOut(token);
        return submit.apply(new Command.LogOut(token))
                .thenApply(Outcome::orThrow)
                .thenApply(applied -> true);
    }
}
