package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.rpc.RpcRequests;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/** Reflective access to private members of jraft. Callers look them up at startup, so an incompatible version fails there. */
public final class JraftInternals {

    private JraftInternals() {}

    static Field field(Class<?> owner, String name) {
        try {
            Field field = owner.getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw unsupported(e);
        }
    }

    static Method method(Class<?> owner, String name, Class<?>... parameters) {
        try {
            Method method = owner.getDeclaredMethod(name, parameters);
            method.setAccessible(true);
            return method;
        } catch (NoSuchMethodException e) {
            throw unsupported(e);
        }
    }

    static Class<?> nested(Class<?> owner, String name) {
        try {
            return Class.forName(owner.getName() + "$" + name, false, owner.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw unsupported(e);
        }
    }

    static Object get(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw unsupported(e);
        }
    }

    static void set(Field field, Object owner, Object value) {
        try {
            field.set(owner, value);
        } catch (IllegalAccessException e) {
            throw unsupported(e);
        }
    }

    static @Nullable Object invoke(Method method, Object owner, Object... arguments) {
        try {
            return method.invoke(owner, arguments);
        } catch (InvocationTargetException e) {
            throw new IllegalStateException(method.getName() + " failed", e.getCause());
        } catch (IllegalAccessException e) {
            throw unsupported(e);
        }
    }

    private static IllegalStateException unsupported(ReflectiveOperationException cause) {
        return new IllegalStateException("this version of jraft-core is not supported: " + cause, cause);
    }

    /** jraft distinguishes a probe from a heartbeat by a data field that is present but empty. */
    public static boolean isHeartbeat(RpcRequests.AppendEntriesRequest append) {
        return append.getEntriesCount() == 0 && !append.hasData();
    }
}
