package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.rpc.RpcUtils;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import com.alipay.sofa.jraft.util.Utils;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** jraft's static pools. Their idle threads would keep an application's class loader for a minute after its member has closed. */
public final class SharedThreads {
    private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    static {
        JraftGlobals.initialize();
    }

    private static final List<ThreadPoolExecutor> POOLS = List.of(
            pool(Utils.class.getName(), "CLOSURE_EXECUTOR"),
            pool(RpcUtils.class.getName(), "RPC_CLOSURE_EXECUTOR"),
            pool(ThreadPoolsFactory.class.getName() + "$GlobalThreadPoolHolder", "INSTANCE"),
            pool(ThreadPoolsFactory.class.getName() + "$InternalClosureExecutorHolder", "INSTANCE"));

    private SharedThreads() {}

    /** Makes the idle threads exit now. Nodes that still run start new ones on demand. */
    public static synchronized void releaseIdle() {
        long deadline = System.nanoTime() + MAX_WAIT_NANOS;
        for (ThreadPoolExecutor pool : POOLS) {
            long keepAlive = pool.getKeepAliveTime(TimeUnit.NANOSECONDS);
            pool.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
            while (pool.getPoolSize() > pool.getCorePoolSize() && System.nanoTime() - deadline < 0) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            pool.setKeepAliveTime(keepAlive, TimeUnit.NANOSECONDS);
        }
    }

    private static ThreadPoolExecutor pool(String owner, String name) {
        try {
            Field field = Class.forName(owner).getDeclaredField(name);
            field.setAccessible(true);
            return (ThreadPoolExecutor) field.get(null);
        } catch (ReflectiveOperationException changed) {
            throw new IllegalStateException("jraft has no pool " + owner + "." + name, changed);
        }
    }
}
