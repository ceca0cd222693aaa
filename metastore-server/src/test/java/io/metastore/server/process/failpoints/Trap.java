package io.metastore.server.process.failpoints;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A file that a test and one member have mapped. The test arms a failpoint in it; the member's threads that come by there say so,
 * and stand until something else is armed. What one process has reached does not hold the next.
 */
public final class Trap {

    private static final VarHandle WORD = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    /** The test's word. Its upper half counts the armings, so that no two are the same; the lower is the failpoint. */
    private static final int ARMED = 0;
    /** The member's word: the last arming at which it stood. */
    private static final int REACHED = Long.BYTES;

    private static final int NONE = 0;
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final String PROPERTY = "failpoints.trap";

    /** In a member's process. */
    private static final @Nullable Trap OWN =
            System.getProperty(PROPERTY) == null ? null : new Trap(Path.of(System.getProperty(PROPERTY)));

    private final Path file;
    private final ByteBuffer words;
    private final long reachedBefore;

    /** Makes the file if it is not there. */
    public Trap(Path file) {
        this.file = file;
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            words = channel.map(MapMode.READ_WRITE, 0, 2L * Long.BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        reachedBefore = read(REACHED);
    }

    /** The option for a JVM with {@linkplain Failpoint#javaOption failpoints} by which it obeys this trap. */
    public String option() {
        return "-D%s=%s".formatted(PROPERTY, file);
    }

    /** What is woven in; public for that. */
    public static void pass(int failpoint) {
        if (OWN != null) {
            OWN.standIfArmed(failpoint);
        }
    }

    void standIfArmed(int failpoint) {
        long armed = read(ARMED);
        if ((int) armed == failpoint && armed != reachedBefore) {
            WORD.setVolatile(words, REACHED, armed);
            while (read(ARMED) == armed) {
                LockSupport.parkNanos(LOOK_NANOS);
            }
        }
    }

    /** Also for a process that is yet to be started. Whoever stands goes on. */
    public void arm(Failpoint failpoint) {
        write(failpoint.number());
    }

    /** Whoever stands goes on. */
    public void disarm() {
        write(NONE);
    }

    /** Whether a thread has come by what was armed last. */
    public boolean isReached() {
        long armed = read(ARMED);
        return (int) armed != NONE && read(REACHED) == armed;
    }

    private void write(int failpoint) {
        long armings = (read(ARMED) >>> Integer.SIZE) + 1;
        WORD.setVolatile(words, ARMED, (armings << Integer.SIZE) | failpoint);
    }

    private long read(int word) {
        return (long) WORD.getVolatile(words, word);
    }
}
