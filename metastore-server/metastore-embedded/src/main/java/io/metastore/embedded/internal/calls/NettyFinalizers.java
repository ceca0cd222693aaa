package io.metastore.embedded.internal.calls;

import java.util.List;

/** Netty's allocators free their memory in finalizers, when a servlet container no longer loads the application's classes. */
final class NettyFinalizers {
    private static final List<String> NEEDED = List.of(
            "io.netty.buffer.FreeChunkEvent",
            "io.netty.util.concurrent.ConcurrentSkipListIntObjMultimap$EntryIterator");

    private NettyFinalizers() {}

    static void loadClasses() {
        for (String name : NEEDED) {
            try {
                Class.forName(name, false, NettyFinalizers.class.getClassLoader());
            } catch (ClassNotFoundException | LinkageError _) {
                // Without Flight Recorder, Netty does not use its event classes either.
            }
        }
    }
}
