package io.metastore.server.internal.services.grpc.auth;

import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.metastore.api.EtcdException;

/**
 * Enforces the {@link AccessRule}s that depend only on the method, and passes the credentials to
 * services that do further checks.
 */
public final class AccessCheck implements ServerInterceptor {
    private final Access access;
    private final boolean retainsCredentials;

    /**
     * @param retainsCredentials whether the service may need the credentials later: to make calls on the
     * caller's behalf, or to authorize after a read
     */
    public AccessCheck(Access access, boolean retainsCredentials) {
        this.access = access;
        this.retainsCredentials = retainsCredentials;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        MethodDescriptor<Q, R> method = call.getMethodDescriptor();
        boolean isShort = method.getType() == MethodDescriptor.MethodType.UNARY && !retainsCredentials;
        if (isShort && !access.state().enabled()) {
            return next.startCall(call, headers);
        }
        // Auth may be enabled while a stream, or a call that takes long, is still running.
        Credentials credentials = Credentials.of(call, headers);
        try {
            check(AccessRule.of(method.getFullMethodName()), credentials);
        } catch (EtcdException refusal) {
            call.close(refusal.error().status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return Contexts.interceptCall(credentials.asCurrent(), call, headers, next);
    }

    private void check(AccessRule rule, Credentials credentials) {
        switch (rule) {
            case ADMIN -> access.requireAdmin(credentials);
            case USER, ALARM -> access.requireUser(credentials);
            case EXISTING_USER -> access.requireExistingUser(credentials);
            case NO_BAD_TOKEN -> {
                var _ = access.callerOf(credentials);
            }
            // Open to all, or checked by the service.
            case OPEN, KEYS, SELF, USER_OF_VALID, ADMIN_OF_VALID, INNER_CALLS -> {}
        }
    }
}
