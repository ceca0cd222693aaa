package io.metastore.embedded.internal.calls;

import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.FastThreadLocalThread;

/** The application's threads outlive the library, and a thread-local in one of them would keep the library's class loader. */
public final class CallerThread {
    private CallerThread() {}

    /** Removes the state that the relocated Netty has left in the current thread, unless that is one of Netty's. */
    public static void clean() {
        if (!(Thread.currentThread() instanceof FastThreadLocalThread)) {
            FastThreadLocal.removeAll();
        }
    }
}
