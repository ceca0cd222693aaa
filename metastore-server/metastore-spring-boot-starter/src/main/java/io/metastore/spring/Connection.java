package io.metastore.spring;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.RemoteBuilder;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.metrics.MetricsSink;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.core.env.Environment;

/** The member or remote client of one application context. It opens at its first use, and closes after all beans. */
final class Connection {
    private static final String BEAN = "metaStoreConnection";

    /** An open connection. {@code member} is null for a remote cluster. */
    record Open(
            MetaStoreProperties properties,
            MetaStoreClient client,
            @Nullable MetaStore member) {}

    final DeferredMetrics metrics = new DeferredMetrics();

    private final Environment environment;
    private @Nullable Open open;
    private volatile Runnable closer = () -> {};

    private Connection(Environment environment) {
        this.environment = environment;
    }

    /**
     * Returns the context's connection, and registers it at the first call. Spring destroys beans in reverse order, so a call
     * before it creates them makes this the last, also for a bean that looks the client up later. A failed start destroys it too.
     */
    static Connection in(ConfigurableListableBeanFactory beans) {
        if (beans.getSingleton(BEAN) instanceof Connection known) {
            return known;
        }
        Connection connection = new Connection(beans.getBean("environment", Environment.class));
        beans.registerSingleton(BEAN, connection);
        ((DefaultSingletonBeanRegistry) beans).registerDisposableBean(BEAN, () -> connection.closer.run());
        return connection;
    }

    /** The first call waits until an embedded member is part of a quorum. */
    synchronized Open open() {
        if (open == null) {
            MetaStoreProperties properties = Settings.read(environment);
            try {
                open = properties.endpoints().isEmpty() ? startMember(properties) : connect(properties);
            } catch (IllegalArgumentException invalid) {
                throw new InvalidSettingsException(String.valueOf(invalid.getMessage()));
            }
        }
        return open;
    }

    private Open startMember(MetaStoreProperties properties) {
        MetaStore member = MemberSettings.builder(properties).metrics(metrics).start();
        closer = member::close;
        MetaStoreClient client = member.client().withTimeout(properties.timeout());
        if (properties.username() != null && properties.password() != null) {
            client = client.withCredentials(properties.username(), properties.password());
        }
        return new Open(properties, view(client, properties), member);
    }

    private Open connect(MetaStoreProperties properties) {
        RemoteClient client = remote(properties, metrics).connect();
        closer = client::close;
        return new Open(properties, view(client, properties), null);
    }

    private static RemoteBuilder remote(MetaStoreProperties properties, MetricsSink metrics) {
        RemoteBuilder builder = MetaStore.remote(String.join(",", properties.endpoints()))
                .timeout(properties.timeout())
                .metrics(metrics);
        MetaStoreProperties.Tls tls = properties.tls();
        if (tls.trustedCa() != null) {
            builder.trustedCa(Path.of(tls.trustedCa()));
        }
        if (tls.certificate() != null && tls.key() != null) {
            builder.clientCertificate(Path.of(tls.certificate()), Path.of(tls.key()));
        }
        if (properties.tlsServerName() != null) {
            builder.tlsServerName(properties.tlsServerName());
        }
        if (properties.username() != null && properties.password() != null) {
            builder.credentials(properties.username(), properties.password());
        }
        return builder;
    }

    private static MetaStoreClient view(MetaStoreClient client, MetaStoreProperties properties) {
        MetaStoreClient view = client.withLockTtl(properties.lockTtl());
        return properties.namespace() == null ? view : view.withNamespace(properties.namespace());
    }
}
