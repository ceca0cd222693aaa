package io.metastore.server.cli;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import java.lang.reflect.Array;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;

/** A thread of this process as Linux shows it. Java has no handle on the JVM's own threads. */
record LinuxThread(Path directory) {
    private static final Map<String, Long> SCHED_SETATTR = Map.of("amd64", 314L, "aarch64", 274L);
    private static final int SCHED_ATTR_BYTES = 48;
    private static final int SCHED_ATTR_NICE = 16;
    private static final int SCHED_ATTR_RUNTIME = 24;

    // Fields of the stat file, numbered as in proc_pid_stat(5).
    private static final int STATE = 3;
    private static final int NICE = 19;
    private static final int POLICY = 41;

    /** Returns the first thread whose name, which Linux cuts to 15 characters, has this prefix. */
    static LinuxThread named(String prefix) throws IOException {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                try {
                    if (Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1)
                            .startsWith(prefix)) {
                        return new LinuxThread(thread);
                    }
                } catch (IOException exited) {
                    // The thread of that name may follow.
                }
            }
        }
        throw new IOException("no thread is named " + prefix);
    }

    /** Whether the thread runs or waits for a core. */
    boolean isRunnable() throws IOException {
        return field(STATE).equals("R");
    }

    int nice() throws IOException {
        return Integer.parseInt(field(NICE));
    }

    /** Raises the nice value and sets the time slice, unless the operator has chosen another scheduling policy. */
    void lowerPriority(int steps, Duration slice) throws IOException {
        Long call = SCHED_SETATTR.get(System.getProperty("os.arch"));
        if (call == null || !field(POLICY).equals("0") || hasFatalFilter()) {
            return;
        }
        ByteBuffer attributes = ByteBuffer.allocateDirect(SCHED_ATTR_BYTES)
                .order(ByteOrder.nativeOrder())
                .putInt(0, SCHED_ATTR_BYTES)
                .putInt(SCHED_ATTR_NICE, nice() + steps)
                .putLong(SCHED_ATTR_RUNTIME, slice.toNanos());
        long result;
        try {
            result = syscall(call, Long.parseLong(directory.getFileName().toString()), attributes);
        } catch (Throwable unsupported) { // MethodHandle declares Throwable
            throw new IOException("cannot call sched_setattr: " + unsupported, unsupported);
        }
        if (result != 0) {
            throw new IOException("the kernel refused sched_setattr");
        }
    }

    /** A systemd service dies of a filtered system call. The filters of container runtimes return an error instead. */
    private boolean hasFatalFilter() throws IOException {
        return System.getenv("INVOCATION_ID") != null
                && Files.readAllLines(directory.resolve("status"), StandardCharsets.ISO_8859_1)
                        .contains("Seccomp:\t2");
    }

    private String field(int number) throws IOException {
        String stat = Files.readString(directory.resolve("stat"), StandardCharsets.ISO_8859_1);
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[number - STATE];
    }

    /** The source level is 17, so the foreign function API of JDK 23 is reached by reflection. */
    private static long syscall(long call, long thread, ByteBuffer attributes) throws Throwable {
        Class<?> linker = foreign("Linker");
        Class<?> segment = foreign("MemorySegment");
        Class<?> layout = foreign("MemoryLayout");
        Class<?> descriptor = foreign("FunctionDescriptor");
        Object nativeLinker = linker.getMethod("nativeLinker").invoke(null);
        Object syscall = foreign("SymbolLookup")
                .getMethod("findOrThrow", String.class)
                .invoke(linker.getMethod("defaultLookup").invoke(nativeLinker), "syscall");
        Object word = foreign("ValueLayout").getField("JAVA_LONG").get(null);
        Object[] words = (Object[]) Array.newInstance(layout, 4);
        Arrays.fill(words, word);
        Object signature = descriptor.getMethod("of", layout, words.getClass()).invoke(null, word, words);
        Object options = Array.newInstance(foreign("Linker$Option"), 0);
        MethodHandle handle = (MethodHandle) linker.getMethod("downcallHandle", segment, descriptor, options.getClass())
                .invoke(nativeLinker, syscall, signature, options);
        long address = (long) segment.getMethod("address")
                .invoke(segment.getMethod("ofBuffer", Buffer.class).invoke(null, attributes));
        try {
            return (long) handle.invokeExact(call, thread, address, 0L);
        } finally {
            Reference.reachabilityFence(attributes);
        }
    }

    private static Class<?> foreign(String name) throws ClassNotFoundException {
        return Class.forName("java.lang.foreign." + name);
    }
}
