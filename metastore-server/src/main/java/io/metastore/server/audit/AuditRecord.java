package io.metastore.server.audit;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * The data of one audit line, held as references to the call's own objects. The serving code fills
 * it in, and it is encoded once, when the call completes.
 */
public final class AuditRecord {
    private static final AtomicIntegerFieldUpdater<AuditRecord> ENDED =
            AtomicIntegerFieldUpdater.newUpdater(AuditRecord.class, "ended");

    private final AuditLog log;
    final String method;
    final Origin origin;
    final long startNanos;
    String user = "";

    @Nullable
    String event;

    String reason = "";
    long watchId;

    @Nullable
    MessageLite request;

    long revision;

    /** The ID that the server chose for a lease that was requested without one. */
    long grantedLease;

    int code;

    @SuppressWarnings("UnusedVariable") // read by its updater
    private volatile int ended;

    AuditRecord(AuditLog log, String method, Origin origin, long startNanos) {
        this.log = log;
        this.method = method;
        this.origin = origin;
        this.startNanos = startNanos;
    }

    public Origin origin() {
        return origin;
    }

    /**
     * Creates a record, starting now and with the same client, for an event within this call.
     */
    public AuditRecord part(String eventName) {
        AuditRecord part = new AuditRecord(log, method, origin, log.now());
        part.user = user;
        part.event = eventName;
        return part;
    }

    /**
     * Sets the event of a streaming call: {@code open}, {@code create}, {@code cancel}, {@code
     * close}.
     */
    public AuditRecord event(String eventName) {
        event = eventName;
        return this;
    }

    /**
     * Sets the authenticated user; empty if anonymous.
     */
    public AuditRecord user(String name) {
        user = name;
        return this;
    }

    public boolean hasUser() {
        return !user.isEmpty();
    }

    /**
     * Sets the request. Only the first message of a call is recorded.
     */
    public AuditRecord request(MessageLite message) {
        if (request == null) {
            request = message;
        }
        return this;
    }

    /**
     * Sets the watch ID and, if the server cancelled the watch, the reason.
     */
    public AuditRecord watch(long id, @Nullable String cancelReason) {
        watchId = id;
        reason = cancelReason == null ? "" : cancelReason;
        return this;
    }

    /**
     * Takes the header revision, and the ID of a new lease, from the response.
     */
    public AuditRecord answer(Message message) {
        revision = Revisions.of(message);
        if (message instanceof LeaseGrantResponse granted
                && request instanceof LeaseGrantRequest grantRequest
                && grantRequest.getID() == 0) {
            grantedLease = granted.getID();
        }
        return this;
    }

    public AuditRecord revision(long responseRevision) {
        revision = responseRevision;
        return this;
    }

    public @Nullable MessageLite request() {
        return request;
    }

    /**
     * Completes the record. Later calls are ignored. Never blocks.
     */
    public void end(Status.Code result) {
        if (ENDED.compareAndSet(this, 0, 1)) {
            code = result.value();
            log.add(this);
        }
    }
}
