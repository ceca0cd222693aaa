package io.metastore.api;

/**
 * The values of cancel_reason in a watch response. Clients compare the whole text, including the prefix. A watch
 * canceled by its client or by compaction has no reason; compaction sets compact_revision instead.
 */
public enum WatchCancelReason {
    /** The start revision was negative. */
    NEGATIVE_START(EtcdError.COMPACTED.text()),
    PERMISSION_DENIED(rpcError("PermissionDenied", EtcdError.PERMISSION_DENIED)),
    INVALID_AUTH_TOKEN(rpcError("Unauthenticated", EtcdError.INVALID_AUTH_TOKEN)),
    AUTH_OLD_REVISION(rpcError("InvalidArgument", EtcdError.AUTH_OLD_REVISION)),
    USER_EMPTY(rpcError("InvalidArgument", EtcdError.USER_EMPTY)),
    EMPTY_RANGE("mvcc: watcher range is empty"),
    DUPLICATE_WATCH_ID("mvcc: duplicate watch ID provided on the WatchStream");

    private final String text;

    WatchCancelReason(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }

    /** Formats a status like grpc-go. */
    private static String rpcError(String code, EtcdError error) {
        return "rpc error: code = " + code + " desc = " + error.text();
    }
}
