package io.metastore.server.internal.services.grpc.auth;

import com.google.common.base.Throwables;
import io.grpc.Attributes;
import io.grpc.Context;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.server.internal.base.auth.Session;
import io.metastore.server.internal.base.auth.Tokens;
import io.metastore.server.internal.net.transport.GrpcNegotiation;
import io.metastore.server.internal.replication.Requester;
import io.metastore.storage.auth.AuthFeed;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.state.Command;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Authentication and authorization for all services. Thread-safe; never blocks.
 * <p>While auth is disabled, callers are not identified and tokens are ignored.
 */
public final class Access {
    /** This user exists, with the root role, whenever auth is enabled. */
    private static final String ROOT = "root";

    private final AuthStore store;
    private final Tokens tokens;
    private final PasswordRevisions passwords;
    private final Function<Attributes, @Nullable String> certifiedName;
    private final Supplier<CompletableFuture<Void>> drainLog;

    /**
     * @param certifiedName returns the common name or URI of a connection's verified certificate, or null
     * @param drainLog completes when the entries in the local log are applied
     */
    public Access(
            AuthStore store,
            Tokens tokens,
            Function<Attributes, @Nullable String> certifiedName,
            Supplier<CompletableFuture<Void>> drainLog) {
        this.drainLog = drainLog;
        this.store = store;
        this.tokens = tokens;
        this.passwords = PasswordRevisions.following(store.feed());
        this.certifiedName = certifiedName;
    }

    /** The common name or URI of the client's verified certificate: its user with {@code --client-cert-auth}. */
    public static @Nullable String certifiedName(Attributes connection) {
        return connection.get(GrpcNegotiation.CERTIFIED_NAME);
    }

    /**
     * One volatile read, which is the only cost per call while auth is disabled.
     */
    public AuthState state() {
        return store.state();
    }

    /** For checks that must be ordered with the log. */
    public AuthFeed feed() {
        return store.feed();
    }

    /**
     * The user whom the credentials identify. A token takes precedence over a certificate; without
     * either the caller is anonymous.
     * @throws io.metastore.api.EtcdException INVALID_AUTH_TOKEN, or AUTH_OLD_REVISION for a JWT of an earlier password
     */
    public Caller callerOf(Credentials credentials, AuthState auth) {
        String token = credentials.token();
        if (token != null) {
            Caller caller = tokens.callerOf(token, auth);
            if (caller != null) {
                require(passwords.isVoid(caller, auth) ? EtcdError.AUTH_OLD_REVISION : null);
                return caller;
            }
            Session session = credentials.session();
            if (session == null || session.hasEnded()) {
                throw EtcdError.INVALID_AUTH_TOKEN.exception();
            }
            return new Caller(session.user(), auth.revision());
        }
        String name = credentials.isOfMember() ? ROOT : certifiedName.apply(credentials.connection());
        return name == null ? Caller.NOBODY : new Caller(name, auth.revision());
    }

    /** The credentials of the call that this thread is handling; none while auth is off. */
    public Credentials credentials() {
        return store.state().enabled() ? Credentials.current() : Credentials.NONE;
    }

    /**
     * Identifies the caller with the current auth state. Anonymous while auth is disabled.
     */
    public Caller callerOf(Credentials credentials) {
        AuthState auth = store.state();
        return auth.enabled() ? callerOf(credentials, auth) : Caller.NOBODY;
    }

    /** Lets a stream keep its user after its simple token has idled out, until that user is logged out. */
    public Credentials ofStream(Credentials credentials) {
        String token = credentials.token();
        return token == null ? credentials : credentials.with(tokens.sessionOf(token));
    }

    /**
     * Authorizes a completed read again if users or roles have changed since its caller was authorized, because the data may no
     * longer be permitted. A JWT is valid only for the revision that it names.
     */
    public void requireStillAllowed(
            @Nullable Caller caller,
            Credentials credentials,
            BiFunction<AuthState, Caller, @Nullable EtcdError> check) {
        AuthState now = store.state();
        if (caller == null || caller.revision() == 0 || caller.revision() == now.revision() || !now.enabled()) {
            return;
        }
        Caller current = callerOf(credentials, now);
        require(current.revision() == now.revision() ? check.apply(now, current) : EtcdError.AUTH_OLD_REVISION);
    }

    /**
     * Completes when a request that a change of users or roles has overtaken should start over. A script's next change is
     * often in the log by now, and would overtake each immediate retry in the same way.
     */
    public CompletableFuture<Void> afterPendingChanges() {
        return drainLog.get();
    }

    /**
     * Repeats an attempt that failed only because users or roles changed while it ran, for as long as its caller waits. Each
     * attempt must authorize its caller.
     */
    public <T> CompletableFuture<T> acrossChanges(Context call, Supplier<CompletableFuture<T>> attempt) {
        AuthState before = store.state();
        if (!before.enabled()) {
            return attempt.get();
        }
        // A later attempt runs on another thread, and still needs its call's deadline and write window.
        return attempt.get()
                .exceptionallyCompose(failure -> Throwables.getRootCause(failure) instanceof EtcdException refusal
                                && refusal.error() == EtcdError.AUTH_OLD_REVISION
                                && store.state().revision() != before.revision()
                                && Requester.of(call).isWaiting()
                        ? afterPendingChanges()
                                .thenComposeAsync(
                                        applied -> acrossChanges(call, attempt),
                                        call.fixedContextExecutor(Runnable::run))
                        : CompletableFuture.failedFuture(failure));
    }

    /** Fails if users or roles have changed since this state authorized a read. */
    public void requireUnchangedSince(AuthState auth) {
        AuthState now = store.state();
        if (now.enabled() && now.revision() != auth.revision()) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
    }

    public void requireAdmin(Credentials credentials) {
        AuthState auth = store.state();
        if (auth.enabled()) {
            require(auth.refusalToAdminister(callerOf(credentials, auth)));
        }
    }

    /** Requires the root role for an HTTP request, by its token or else by the user that its certificate names. */
    public void requireAdmin(@Nullable String authorization, @Nullable String certifiedUser) {
        requireAdmin(Credentials.ofAuthorization(authorization).withCertifiedName(certifiedUser));
    }

    /** Identifies the caller of an HTTP request by its token. Anonymous while auth is disabled. */
    public Caller callerOfHeader(@Nullable String authorization, AuthState auth) {
        return auth.enabled() ? callerOf(Credentials.ofAuthorization(authorization), auth) : Caller.NOBODY;
    }

    public void requireUser(Credentials credentials) {
        AuthState auth = store.state();
        if (auth.enabled()) {
            require(auth.refusalToAnonymous(callerOf(credentials, auth)));
        }
    }

    /** Leases belong to no one, so the only permission for a lease without keys is to be a user. */
    public void requireExistingUser(Credentials credentials) {
        AuthState auth = store.state();
        if (auth.enabled()) {
            requireExistingUser(callerOf(credentials, auth), auth);
        }
    }

    /** A certificate can name a user that was never added, or has been deleted. */
    public static void requireExistingUser(Caller caller, AuthState auth) {
        require(auth.refusalToAnonymous(caller));
        require(auth.users().containsKey(caller.user()) ? null : EtcdError.PERMISSION_DENIED);
    }

    public static void require(@Nullable EtcdError refusal) {
        if (refusal != null) {
            throw refusal.exception();
        }
    }

    /** Wraps the command with its caller, who is authorized again when it is applied. */
    public Command asked(Credentials credentials, Command command) {
        AuthState auth = store.state();
        return auth.enabled() ? new Command.Asked(callerOf(credentials, auth), command) : command;
    }
}
