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
        return switch (request) {
            case Request.Range range -> range.end().length == 0 ? GET : RANGE;
            case Request.Put _ -> PUT;
            case Request.Txn _ -> TXN;
            case Request.Delete _ -> DELETE;
            case Request.Compact _ -> COMPACT;
            case Request.Grant _ -> GRANT;
            case Request.Revoke _ -> REVOKE;
            default -> OTHER;
        };
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
