package io.metastore.bench.client;

import java.util.Locale;

/** The categories under which call latencies are recorded. */
public enum CallKind {
    PUT,
    GET,
    RANGE,
    DELETE,
    TXN,
    COMPACT,
    GRANT,
    REVOKE,
    OTHER;

    public static CallKind of(Request request) {
        if (request instanceof Request.Range range) {
            return range.end().length == 0 ? GET : RANGE;
        } else if (request instanceof Request.Put) {
            return PUT;
        } else if (request instanceof Request.Txn) {
            return TXN;
        } else if (request instanceof Request.Delete) {
            return DELETE;
        } else if (request instanceof Request.Compact) {
            return COMPACT;
        } else if (request instanceof Request.Grant) {
            return GRANT;
        }
        return request instanceof Request.Revoke ? REVOKE : OTHER;
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
