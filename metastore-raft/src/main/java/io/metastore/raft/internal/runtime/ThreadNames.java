package io.metastore.raft.internal.runtime;

import java.util.Locale;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** Makes the daemon threads of one member, named after their role and the member. An exception in one is fatal. */
public final class ThreadNames {

    private final String member;
    private final FatalErrors fatal;

    ThreadNames(long memberId, FatalErrors fatal) {
        this.member = Long.toHexString(memberId);
        this.fatal = fatal;
    }

    public ThreadFactory factory(String role) {
        AtomicInteger number = new AtomicInteger();
        return task -> {
            Thread thread =
                    new Thread(task, String.format(Locale.ROOT, "%s-%s-%d", role, member, number.incrementAndGet()));
            thread.setDaemon(true);
            thread.setUncaughtExceptionHandler(
                    (failedThread, failure) -> fatal.report("thread " + failedThread.getName(), failure));
            return thread;
        };
    }
}
