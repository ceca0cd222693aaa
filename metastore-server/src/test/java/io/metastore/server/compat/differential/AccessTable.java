package io.metastore.server.compat.differential;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.AuthDisableRequest;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthStatusResponse;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.config.value.AuthConfig;
import io.metastore.server.internal.base.auth.TokenOptions;
import io.metastore.server.process.Requests;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * An authorization table with a row per call and a column per kind of caller. {@code access.txt} stores etcd's results,
 * so that changes are visible and the table can be checked without etcd.
 */
final class AccessTable {
    private static final String ADMIN = "admin";
    private static final String LINE = "%-12s%-12s%-12s%-12s%-12s%-12s%s";
    /** The kinds of caller. The user "other-keys" may read and write the range [m, n). */
    private static final List<String> CALLERS = List.of("nobody", "garbage", "expired", "no-role", "other-keys", ADMIN);

    /**
     * Calls that are skipped for administrators, because they would crash etcd, break its quorum, invalidate the table
     * or never return. Other rows cover all of these methods except Observe.
     */
    private static final List<String> NOT_FOR_ADMIN = List.of("Alarm", "MemberAdd", "AuthDisable", "Observe");

    private final String tokenOptions;
    private final List<String> lines = new ArrayList<>();
    private Channel server;

    /** Writes the JWT signing key to the directory. */
    AccessTable(Path directory) throws IOException {
        tokenOptions = "jwt,sign-method=HS256,priv-key=" + Files.writeString(directory.resolve("secret"), "shared");
    }

    /**
     * Returns the {@code --auth-token} value that the server needs, since this class signs tokens, including an expired
     * one.
     */
    String tokenOptions() {
        return tokenOptions;
    }

    static String expected() throws IOException {
        try (InputStream table = AccessTable.class.getResourceAsStream("access.txt")) {
            return new String(table.readAllBytes(), UTF_8);
        }
    }

    /** Builds the table from a server that has no users yet. */
    String of(Channel serverChannel) {
        server = serverChannel;
        enableWithUsers();
        add(CALLERS, "call");
        for (Rpc call : EveryMethod.refused()) {
            line(
                    call.toString(),
                    caller -> caller.equals(ADMIN)
                                    && NOT_FOR_ADMIN.contains(call.method().getBareMethodName())
                            ? "-"
                            : word(as(caller, call)));
        }
        for (Keys.Range range : EveryMethod.RANGES) {
            for (Rpc call : EveryMethod.ofRange(range)) {
                line(call.toString(), caller -> word(as(caller, call)));
            }
            WatchCreateRequest watch = WatchCreateRequest.newBuilder()
                    .setKey(range.key())
                    .setRangeEnd(range.end())
                    .build();
            line(Rpc.of(WatchGrpc.getWatchMethod(), watch).toString(), caller -> {
                RpcResult first = FirstWatchResponse.of(server, watch, token(caller));
                return first.isOk() ? word(first.message(WatchResponse.class).getCancelReason()) : word(first);
            });
        }
        for (Rpc call : EveryMethod.harmless(Keys.utf8("k"))) {
            line(call.toString(), caller -> word(as(caller, call)));
        }
        Rpc login = Rpc.of(AuthGrpc.getAuthenticateMethod(), Requests.authenticate("no-role", "p"));
        Rpc addLearner = Rpc.of(ClusterGrpc.getMemberAddMethod(), Requests.addMember("http://127.0.0.1:1", true));
        Rpc disable = Rpc.of(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
        for (Rpc call : List.of(login, addLearner, disable)) {
            line(call.toString(), caller -> word(as(caller, call)));
        }
        return String.join("\n", lines) + "\n";
    }

    private void line(String call, Function<String, String> result) {
        add(CALLERS.stream().map(result).toList(), call);
    }

    private void add(List<String> cells, String call) {
        List<String> all = new ArrayList<>(cells);
        all.add(call);
        lines.add(LINE.formatted(all.toArray()));
    }

    private static String word(RpcResult result) {
        return word(result.isOk() ? "" : result.code() + " " + result.text());
    }

    /** An authorized call that fails for another reason also counts as "let in". */
    private static String word(String refusal) {
        if (refusal.contains("user name is empty")) {
            return "no-user";
        }
        if (refusal.contains("invalid auth token")) {
            return "bad-token";
        }
        if (refusal.contains("permission denied")) {
            return "denied";
        }
        return refusal.isEmpty() ? "ok" : "let-in";
    }

    private RpcResult as(String caller, Rpc call) {
        String token = token(caller);
        return (token.isEmpty() ? call : call.withMetadata("token", token))
                .on(server)
                .join();
    }

    private String token(String caller) {
        Instant now = Instant.now();
        return switch (caller) {
            case "nobody" -> "";
            case "garbage" -> AuthRun.GARBAGE;
            case "expired" -> signed(ADMIN, authRevision(), now.minus(Duration.ofHours(1)));
            default -> signed(caller, authRevision(), now);
        };
    }

    /** Returns the current auth revision, which some of the calls change. */
    private long authRevision() {
        return Rpc.of(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance())
                .withMetadata("token", signed(ADMIN, Integer.MAX_VALUE, Instant.now()))
                .on(server)
                .join()
                .message(AuthStatusResponse.class)
                .getAuthRevision();
    }

    private String signed(String user, long authRevision, Instant when) {
        try {
            return new TokenOptions(Duration::parse)
                    .tokens(new AuthConfig(tokenOptions, Duration.ZERO, 4, false, true), System::nanoTime, () -> when)
                    .issue(user, authRevision);
        } catch (TokenOptions.InvalidOptionsException invalid) {
            throw new AssertionError(invalid);
        }
    }

    private void enableWithUsers() {
        for (String user : List.of("root", "no-role", "other-keys", ADMIN)) {
            callOrFail(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder().setName(user).setPassword("p"));
        }
        callOrFail(AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName("m"));
        callOrFail(
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("m")
                        .setPerm(Permission.newBuilder()
                                .setPermType(Permission.Type.READWRITE)
                                .setKey(Keys.utf8("m"))
                                .setRangeEnd(Keys.utf8("n"))));
        grant("other-keys", "m");
        grant(ADMIN, "root");
        grant("root", "root");
        callOrFail(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.newBuilder());
    }

    private void grant(String user, String role) {
        callOrFail(
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role));
    }

    private void callOrFail(MethodDescriptor<?, ?> method, Message.Builder request) {
        RpcResult result = Rpc.of(method, request.build()).on(server).join();
        if (!result.isOk()) {
            throw new AssertionError(method.getFullMethodName() + ": " + result);
        }
    }
}
