package io.metastore.server.audit;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.metastore.api.rpc.ResponseHeader;

/**
 * Extracts the revision from a response header; 0 if there is none.
 */
final class Revisions {
    private static final int HEADER_FIELD = 1;

    private Revisions() {}

    static long of(Message response) {
        FieldDescriptor field = response.getDescriptorForType().findFieldByNumber(HEADER_FIELD);
        return field != null
                        && !field.isRepeated()
                        && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                        && response.getField(field) instanceof ResponseHeader header
                ? header.getRevision()
                : 0;
    }
}
