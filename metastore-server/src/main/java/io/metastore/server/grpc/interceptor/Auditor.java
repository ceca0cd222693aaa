package io.metastore.server.grpc.interceptor;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.metastore.api.EtcdException;
import io.metastore.server.audit.AuditLog;
import io.metastore.server.audit.AuditRecord;
import io.metastore.server.audit.Origin;
import io.metastore.server.grpc.auth.Access;
import io.metastore.server.grpc.auth.Credentials;

/**
 * Creates audit records and identifies their users.
 */
public final class Auditor {
    private final AuditLog log;
    private final Access access;

    public Auditor(AuditLog log, Access access) {
        this.log = log;
        this.access = access;
    }

    /**
     * Creates the record of a new call, which is anonymous until identified.
     */
    public AuditRecord begin(ServerCall<?, ?> call, Metadata headers) {
        return log.begin(call.getMethodDescriptor().getFullMethodName(), Origin.of(call.getAttributes(), headers));
    }

    /**
     * Sets the record's user from the credentials. Anonymous if auth is disabled or the token is
     * invalid.
     */
    public void identify(AuditRecord record, Credentials credentials) {
        try {
            record.user(access.callerOf(credentials).user());
        } catch (EtcdException badToken) {
            record.user("");
        }
    }
}
