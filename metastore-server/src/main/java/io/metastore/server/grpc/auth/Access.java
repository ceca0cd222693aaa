package io.metastore.server.grpc.auth;

import io.grpc.Attributes;
import io.metastore.api.EtcdError;
import io.metastore.server.auth.Tokens;
import io.metastore.server.transport.GrpcNegotiation;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.state.Command;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Authentication and authorization for all services. Thread-safe; never blocks.
 * <p>While auth is disabled, callers are not identified and tokens are ignored.
 */
public final class Access {
    private final AuthStore store;
    private final Tokens tokens;
    private final Function<Attributes, @Nullable String> commonName;

    /**
     * @param commonName returns the common name of a connection's verified certificate, or null
     */
    public Access(AuthStore store, Tokens tokens, Function<Attributes, @Nullable String> commonName) {
        this.store = store;
        this.tokens = tokens;
        this.commonName = commonName;
    }

    /** The common name of the client's verified certificate: its user with {@code --client-cert-auth}. */
    public static @Nullable String commonName(Attributes connection) {
        return connection.get(GrpcNegotiation.COMMON_NAME);
    }

    /**
     * One volatile read, which is the only cost per call while auth is disabled.
     */
    public AuthState state() {
        return store.state();
    }

    /**
     * The user whom the credentials identify. A token takes precedence over a certificate; without
     * either the caller is anonymous.
     * @throws io.metastore.api.EtcdException INVALID_AUTH_TOKEN
     */
    public Caller callerOf(Credentials credentials, AuthState auth) {
        String token = credentials.token();
        if (token != null) {
            Caller caller = tokens.callerOf(token, auth);
            if (caller == null) {
                throw EtcdError.INVALID_AUTH_TOKEN.exception();
            }
            return caller;
        }
        String name = commonName.apply(credentials.connection());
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

    /**
     * Fails if users or roles have changed since the caller was authorized: the read may have
     * returned data that is no longer permitted.
     */
    public void requireUnchangedSince(@Nullable Caller caller) {
        if (caller != null
                && caller.revision() != 0
                && caller.revision() != store.state().revision()) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
    }

    /**
     * The same check, given the auth state instead of the caller.
     */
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

    /**
     * Requires the root role. As in the gateway, client certificates are ignored.
     */
    public void requireAdminByHeader(@Nullable String authorization) {
        requireAdmin(Credentials.ofAuthorization(authorization));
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
