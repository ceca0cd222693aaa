package io.grpc.internal;

import java.util.IdentityHashMap;

/**
 * Replaces gRPC's class of this name in the shaded jar. The original closes an unused timer or pool a second later on a thread
 * of its own, when a servlet container may have unloaded the application. This one closes it at once.
 */
public final class SharedResourceHolder {
    private static final IdentityHashMap<Resource<?>, Shared> IN_USE = new IdentityHashMap<>();

    /** Creates and closes one kind of shared object. */
    public interface Resource<T> {
        T create();

        void close(T instance);
    }

    private record Shared(Object instance, int users) {}

    private SharedResourceHolder() {}

    @SuppressWarnings("unchecked") // the resource created the instance
    public static synchronized <T> T get(Resource<T> resource) {
        Shared old = IN_USE.get(resource);
        Shared shared = old == null ? new Shared(resource.create(), 1) : new Shared(old.instance(), old.users() + 1);
        IN_USE.put(resource, shared);
        return (T) shared.instance();
    }

    /** Returns null, which gRPC assigns to the field that held the instance. */
    public static synchronized <T> T release(Resource<T> resource, T instance) {
        Shared shared = IN_USE.get(resource);
        if (shared == null || !shared.instance().equals(instance)) {
            throw new IllegalArgumentException("this instance of " + resource + " is not in use");
        }
        if (shared.users() > 1) {
            IN_USE.put(resource, new Shared(instance, shared.users() - 1));
        } else {
            IN_USE.remove(resource);
            resource.close(instance);
        }
        return null;
    }
}
