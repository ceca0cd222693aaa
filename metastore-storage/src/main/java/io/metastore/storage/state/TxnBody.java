package io.metastore.storage.state;

import com.google.protobuf.CodedOutputStream;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.ResponseOp;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.storage.mvcc.BodyBuilder;
import io.metastore.storage.mvcc.ResponseBody;

/**
 * Assembles the body of a TxnResponse from its operations' response bodies.
 */
final class TxnBody {
    private static final int HEADER_FIELD = 1;

    private final BodyBuilder body;

    TxnBody(boolean succeeded, int ops) {
        body = new BodyBuilder(2 * ops).bool(TxnResponse.SUCCEEDED_FIELD_NUMBER, succeeded);
    }

    /**
     * Adds a response whose header has only the revision.
     */
    void add(int kind, long revision, ResponseBody rest) {
        add(kind, CodedOutputStream.computeInt64Size(ResponseHeader.REVISION_FIELD_NUMBER, revision), revision, rest);
    }

    /**
     * Adds a nested transaction's response, whose header is present but empty.
     */
    void addTxn(ResponseBody rest) {
        add(ResponseOp.RESPONSE_TXN_FIELD_NUMBER, 0, 0, rest);
    }

    ResponseBody build() {
        return body.build();
    }

    /**
     * @param revision omitted if 0, which is never a store's revision
     */
    private void add(int kind, int headerSize, long revision, ResponseBody rest) {
        long responseSize = 1L + 1 + headerSize + rest.size();
        int kindSize = CodedOutputStream.computeTagSize(kind) + CodedOutputStream.computeUInt64SizeNoTag(responseSize);
        body.open(TxnResponse.RESPONSES_FIELD_NUMBER, kindSize + responseSize)
                .open(kind, responseSize)
                .open(HEADER_FIELD, headerSize)
                .varint(ResponseHeader.REVISION_FIELD_NUMBER, revision)
                .body(rest);
    }
}
