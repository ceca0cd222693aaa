package io.metastore.raft.internal.runtime;

import java.util.concurrent.ThreadFactory;

/** Makes the daemon threads of one member, named after their role and the member. An exception in one is fatal. */
public final class ThreadNames {

    private final String member;
    private final FatalErrors fatal;

    ThreadNames(long memberId, FatalErrors fatal) {
        this.member = Long.toHexString(memberId);
        this.fatal = fatal;
    }

    public ThreadFactory factory(String role) {
        return Thread.ofPlatform()
                .daemon()
                .name(role + "-" + member + "-", 1)
                .uncaughtExceptionHandler((thread, failure) -> fatal.report("thread " + thread.getName(), failure))
                .factory();
    }
}
