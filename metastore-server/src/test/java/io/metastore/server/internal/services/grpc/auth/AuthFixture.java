package io.metastore.server.internal.services.grpc.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.rpc.AuthDisableRequest;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthRoleRevokePermissionRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** A member with users: root, and alice, who may read and write [a,b) and read [r,s). */
public final class AuthFixture {
    public static final String ROOT_PASSWORD = "root-password";
    public static final String ALICE_PASSWORD = "alice-password";

    private final Channel channel;
    private Channel root;

    public AuthFixture(Channel channel) {
        this.channel = channel;
        this.root = channel;
    }

    public AuthFixture setUp() {
        addUser("root", ROOT_PASSWORD);
        addUser("alice", ALICE_PASSWORD);
        grantRole("root", "root");
        addRole("r");
        grant("r", Permission.Type.READWRITE, "a", "b");
        grant("r", Permission.Type.READ, "r", "s");
        grantRole("alice", "r");
        return this;
    }

    public AuthFixture enable() {
        var enabled = AuthGrpc.newBlockingStub(channel).authEnable(AuthEnableRequest.getDefaultInstance());
        root = as(token("root", ROOT_PASSWORD));
        return enabled.hasHeader() ? this : null;
    }

    public void disable() {
        var unused = auth().authDisable(AuthDisableRequest.getDefaultInstance());
        root = channel;
    }

    /** Returns the administrator's Auth stub. */
    public AuthGrpc.AuthBlockingStub auth() {
        return AuthGrpc.newBlockingStub(root);
    }

    public Channel root() {
        return root;
    }

    public Channel anonymous() {
        return channel;
    }

    public Channel alice() {
        return as(token("alice", ALICE_PASSWORD));
    }

    public String token(String user, String password) {
        return AuthGrpc.newBlockingStub(channel)
                .authenticate(Requests.authenticate(user, password))
                .getToken();
    }

    public Channel as(String token) {
        Metadata headers = new Metadata();
        headers.put(Credentials.TOKEN, token);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    public void addUser(String name, String password) {
        auth().userAdd(Requests.addUser(name, password));
    }

    public void changePassword(String name, String password) {
        auth().userChangePassword(Requests.changePassword(name, password));
    }

    void addRole(String name) {
        var unused =
                auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    }

    void grantRole(String user, String role) {
        auth().userGrantRole(Requests.grantRole(user, role));
    }

    public void grant(String role, Permission.Type type, String key, String end) {
        var unused = auth().roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(Permission.newBuilder()
                        .setPermType(type)
                        .setKey(copyFromUtf8(key))
                        .setRangeEnd(copyFromUtf8(end)))
                .build());
    }

    public void revoke(String role, String key, String end) {
        var unused = auth().roleRevokePermission(AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(role)
                .setKey(copyFromUtf8(key))
                .setRangeEnd(copyFromUtf8(end))
                .build());
    }

    public static long put(Channel channel, String key) {
        return TestClient.of(channel).put(key);
    }

    public static long get(Channel channel, String key) {
        return TestClient.of(channel).get(key).getCount();
    }

    /** Returns the error code and text of a call, or "OK" if it succeeds. */
    public static String failure(ThrowingCallable call) {
        try {
            call.call();
            return "OK";
        } catch (StatusRuntimeException failure) {
            return failure.getStatus().getCode() + ": " + failure.getStatus().getDescription();
        } catch (Throwable other) {
            throw new AssertionError(other);
        }
    }
}
