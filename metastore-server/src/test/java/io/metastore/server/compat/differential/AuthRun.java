package io.metastore.server.compat.differential;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.AuthDisableRequest;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.process.Requests;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Makes authenticated calls on both servers, each of which issues its own tokens. */
final class AuthRun {
    static final String NOBODY = "";
    /** A malformed token. A well-formed one could make the server wait for the log index in it. */
    static final String GARBAGE = "garbage";

    /** Marks a call by another user than root for the comparison. The token replaces it before the call is sent. */
    static final String TENANT = "tenant";

    private static final Set<String> REFUSED_TOKENS =
            Set.of("etcdserver: invalid auth token", "etcdserver: revision of auth store is old");

    private record Tokens(String first, String second) {}

    private final LockStep run;
    private final Map<String, Tokens> tokens = new HashMap<>();
    private final Map<String, String> passwords = new HashMap<>();

    /** The users whose JWT is of an earlier password. Only etcd accepts it for some calls, so they log in again first. */
    private final Set<String> withdrawn = new HashSet<>();

    private boolean enabled;

    AuthRun(LockStep run) {
        this.run = run;
        tokens.put(GARBAGE, new Tokens(GARBAGE, GARBAGE));
    }

    boolean isEnabled() {
        return enabled;
    }

    /** Calls with the user's latest token, if any. Authenticates again if that token is no longer valid. */
    RpcResult call(String user, Rpc rpc) {
        renewIfWithdrawn(user);
        Tokens known = tokens.get(user);
        run.remember("as '" + user + "':");
        Rpc marked = enabled && !user.equals("root") ? rpc.withMetadata(TENANT, user) : rpc;
        RpcResult result = known == null ? run.call(rpc) : run.call(marked, with(known.first()), with(known.second()));
        if (result.isOk() && rpc.request() instanceof AuthEnableRequest) {
            enabled = true;
        } else if (result.isOk() && rpc.request() instanceof AuthDisableRequest) {
            enabled = false;
        } else if (result.isOk() && rpc.request() instanceof AuthUserChangePasswordRequest change) {
            withdraw(change.getName());
        } else if (result.isOk() && rpc.request() instanceof AuthUserDeleteRequest deletion) {
            withdraw(deletion.getName());
        }
        if (REFUSED_TOKENS.contains(result.text()) && passwords.containsKey(user)) {
            authenticate(user);
        }
        return result;
    }

    RpcResult call(String user, MethodDescriptor<?, ?> method, Message request) {
        return call(user, Rpc.of(method, request));
    }

    private void withdraw(String user) {
        if (tokens.containsKey(user) && tokens.get(user).second().startsWith("eyJ")) { // a JWT's header
            withdrawn.add(user);
        }
    }

    private void renewIfWithdrawn(String user) {
        if (withdrawn.remove(user)) {
            tokens.remove(user);
            authenticate(user);
        }
    }

    private static UnaryOperator<Rpc> with(String token) {
        return rpc -> rpc.withMetadata("token", token);
    }

    /** Creates a watch on both sides and compares the first responses. */
    void watch(String user, WatchCreateRequest request) {
        renewIfWithdrawn(user);
        Tokens known = tokens.getOrDefault(user, new Tokens("", ""));
        run.remember("as '" + user + "': watch " + request);
        RpcResult first = FirstWatchResponse.of(run.first().channel(), request, known.first());
        RpcResult second = FirstWatchResponse.of(run.second().channel(), request, known.second());
        run.compareResults(Rpc.of(io.metastore.api.rpc.WatchGrpc.getWatchMethod(), request), first, second);
    }

    void authenticate(String user, String password) {
        RpcResult result = run.call(Rpc.of(AuthGrpc.getAuthenticateMethod(), Requests.authenticate(user, password)));
        if (result.isOk()) {
            List<RpcResult> both = run.latest();
            tokens.put(
                    user,
                    new Tokens(
                            both.get(0).message(AuthenticateResponse.class).getToken(),
                            both.get(1).message(AuthenticateResponse.class).getToken()));
        }
    }

    /** Authenticates with the user's last known password, which may be wrong. */
    void authenticate(String user) {
        authenticate(user, passwords.getOrDefault(user, "none"));
    }

    void remember(String user, String password) {
        // Only etcd accepts the empty password: KnownDifference.EMPTY_PASSWORD.
        passwords.put(user, password.isEmpty() ? "none" : password);
    }

    /** Creates the root user and enables auth. */
    void enableWithRoot() {
        AuthUserAddRequest root = Requests.addUser("root", "p");
        if (call(NOBODY, AuthGrpc.getUserAddMethod(), root).isOk()) {
            remember("root", "p");
        }
        call(NOBODY, AuthGrpc.getUserGrantRoleMethod(), Requests.grantRole("root", "root"));
        call(NOBODY, AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
        authenticate("root");
    }
}
