package io.metastore.server.internal.net.admission;

import io.metastore.server.internal.base.memory.MemoryUse;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/**
 * The calls that stay open for as long as their client likes. Each kind draws on its own share of the memory account, so that it
 * cannot take the room of other calls.
 *
 * <p>The sizes are the heap that an idle call holds, without its metadata and its watches. They were measured on JDK 17, as
 * the growth of {@code jcmd GC.class_histogram} over hundreds of calls.
 */
enum StreamKind {
    WATCH(MemoryUse.WATCHES, 3_150),
    KEEP_ALIVE(MemoryUse.KEEP_ALIVES, 2_550),
    /** A Lock, Campaign or Observe call, with the watch stream that the member opens for it. */
    WAITER(MemoryUse.LOCKS, 7_150);

    private static final AsciiString WATCH_PATH = AsciiString.cached("/etcdserverpb.Watch/Watch");
    private static final AsciiString KEEP_ALIVE_PATH = AsciiString.cached("/etcdserverpb.Lease/LeaseKeepAlive");

    final MemoryUse use;
    final int idleBytes;

    StreamKind(MemoryUse use, int idleBytes) {
        this.use = use;
        this.idleBytes = idleBytes;
    }

    /** Returns null for a gRPC call that ends by itself. Allocates nothing for the calls of the KV service. */
    static @Nullable StreamKind ofCall(@Nullable CharSequence path) {
        if (WATCH_PATH.contentEquals(path)) {
            return WATCH;
        }
        if (KEEP_ALIVE_PATH.contentEquals(path)) {
            return KEEP_ALIVE;
        }
        if (path == null || path.length() < 2 || path.charAt(1) == 'e') {
            return null;
        }
        return switch (path.toString()) {
            case "/grpc.health.v1.Health/Watch" -> WATCH;
            case "/v3lockpb.Lock/Lock", "/v3electionpb.Election/Campaign", "/v3electionpb.Election/Observe" -> WAITER;
            default -> null;
        };
    }

    /** Returns null for an HTTP request that ends by itself. */
    static @Nullable StreamKind ofHttpRequest(@Nullable CharSequence target) {
        String path = String.valueOf(target).split("\\?", 2)[0];
        if (path.endsWith("/watch")) {
            return WATCH;
        }
        boolean waits = path.endsWith("/lock/lock")
                || path.endsWith("/election/campaign")
                || path.endsWith("/election/observe");
        return waits ? WAITER : null;
    }
}
