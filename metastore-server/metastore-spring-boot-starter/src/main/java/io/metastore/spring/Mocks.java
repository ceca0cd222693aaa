package io.metastore.spring;

import io.metastore.embedded.client.MetaStoreClient;
import java.lang.reflect.Proxy;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.util.ClassUtils;

/** Tells the mocks of any library from clients and the application's decorators. */
final class Mocks {
    private Mocks() {}

    /**
     * Most libraries generate a class for a mock, and such a mock gets no call here, so a test can verify that it had none. A JDK proxy
     * or a class of the application can be a mock or a decorator, but only a decorator has a connection state.
     */
    static boolean isMock(MetaStoreClient client) {
        Class<?> type = AopProxyUtils.ultimateTargetClass(client);
        boolean isGenerated = type.getResource(ClassUtils.getClassFileName(type)) == null;
        return (isGenerated && !Proxy.isProxyClass(type)) || !hasState(client);
    }

    private static boolean hasState(MetaStoreClient client) {
        try {
            return client.connectionState() != null;
        } catch (RuntimeException | AssertionError unexpectedCall) {
            return false;
        }
    }
}
