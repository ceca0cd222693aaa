package io.metastore.bench.client.own;

import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import java.util.Arrays;

/** Decodes responses in place. Field numbers are those of etcd's rpc.proto. Not thread-safe. */
final class ResponseDecoder {
    private final ProtoCursor message = new ProtoCursor();
    private final ProtoCursor nested = new ProtoCursor();
    private final ProtoCursor header = new ProtoCursor();
    private final EncodedKeyValue kv = new EncodedKeyValue();

    /** Merges one message into the response. */
    void decode(Request request, byte[] bytes, int offset, int length, ResponseCheck check, Response response) {
        message.over(bytes, offset, length);
        if (request instanceof Request.Range) {
            range(message, check, response);
        } else if (request instanceof Request.Put) {
            response.revision = message.next(1) ? revision(message) : 0;
        } else if (request instanceof Request.Txn) {
            txn(check, response);
        } else if (request instanceof Request.Delete) {
            response.count = message.find(2);
        } else if (request instanceof Request.Grant) {
            response.leaseId = message.find(2);
        } else if (request instanceof Request.KeepAlive) {
            response.ttl = message.find(3);
        } else if (request instanceof Request.Raw) {
            response.payload = Arrays.copyOfRange(bytes, offset, offset + length);
        }
    }

    private void range(ProtoCursor range, ResponseCheck check, Response response) {
        while (range.next()) {
            switch (range.field()) {
                case 1 -> response.revision = Math.max(response.revision, revision(range));
                case 2 -> {
                    kv.read(range);
                    response.add(kv);
                    check.onKeyValue(kv);
                }
                case 3 -> response.more = range.number() != 0;
                case 4 -> response.count = range.number();
                default -> {}
            }
        }
    }

    private void txn(ResponseCheck check, Response response) {
        while (message.next()) {
            switch (message.field()) {
                case 1 -> response.revision = revision(message);
                case 2 -> response.succeeded = message.number() != 0;
                case 3 -> {
                    if (nested.into(message).next(1)) {
                        range(nested.into(nested), check, response);
                    }
                }
                default -> {}
            }
        }
    }

    private long revision(ProtoCursor atHeader) {
        return header.into(atHeader).find(3);
    }
}
