package io.metastore.internal.remote;

import io.grpc.MethodDescriptor;
import io.grpc.Status;

/** Observes unary calls, on threads that must not block. */
public interface CallListener {
    /** The duration includes the wait in the client and all attempts. */
    void onComplete(MethodDescriptor<?, ?> method, Status.Code code, long nanos);

    void onRetry(MethodDescriptor<?, ?> method);
}
