package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.RemoteBuilder;
import io.metastore.embedded.StartupException;
import io.metastore.embedded.client.Credentials;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.work.WorkGroup;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;

/** The member or remote client of one application context. The client bean or an import opens it, and it closes after all beans. */
final class Connection {
    private static final String BEAN = "metaStoreConnection";

    /** An open connection. {@code member} is null for a remote cluster. */
    record Open(
            MetaStoreProperties properties,
            MetaStoreClient client,
            @Nullable MetaStore member) {}

    final DeferredMetrics metrics = new DeferredMetrics();
    final WorkGroup work = new WorkGroup();

    private final ConfigurableListableBeanFactory beans;
    private final ConfigurableEnvironment environment;
    private final Settings settings = new Settings();
    private volatile @Nullable Open open;
    private volatile Runnable closer = () -> {};

    private Connection(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        this.environment = beans.getBean("environment", ConfigurableEnvironment.class);
    }

    /**
     * Returns the context's connection, and registers it at the first call. Spring destroys beans in reverse order, so a call
     * before it creates them makes this the last, also for a bean that looks the client up later. A failed start destroys it too.
     */
    static Connection in(ConfigurableListableBeanFactory beans) {
        if (beans.getSingleton(BEAN) instanceof Connection known) {
            return known;
        }
        Connection connection = new Connection(beans);
        beans.registerSingleton(BEAN, connection);
        ((DefaultSingletonBeanRegistry) beans).registerDisposableBean(BEAN, connection::close);
        return connection;
    }

    /** Whether the JVM only creates the beans, to record a CDS archive or an AOT cache. */
    static boolean isTrainingRun() {
        return DefaultLifecycleProcessor.ON_REFRESH_VALUE.equalsIgnoreCase(
                SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME));
    }

    /** Opens the connection for the client bean, unless an import has. Waits until an embedded member is part of a quorum. */
    Open open() {
        rejectChangedSettings();
        Open known = open;
        return known != null
                ? known
                : open(
                        environment,
                        beans.getBeanProvider(MetaStoreConnectionDetails.class).getIfAvailable());
    }

    /** Opens the connection before any bean is defined. */
    Open openForImport(ConfigurableEnvironment preview) {
        return open(preview, null);
    }

    /** Returns null if the application or a test has replaced the client bean. */
    @Nullable
    Open opened() {
        return open;
    }

    boolean isOpen() {
        return open != null;
    }

    /** Whether the client bean is a mock, which gets no health check and no import. */
    boolean isMock(MetaStoreClient client) {
        return open == null && Mocks.isMock(client);
    }

    /** Stops the start before the application writes to a store that its final properties do not name. */
    void rejectChangedSettings() {
        if (open != null && !isTrainingRun()) {
            List<String> changed = settings.changedIn(environment);
            check(
                    changed.isEmpty(),
                    "the client has already connected, for an import or an early bean, but " + changed
                            + " changed afterwards; set them earlier, as in a file, an argument or @DynamicPropertySource");
        }
    }

    /** Stops a child context whose properties name another store or login than the client that it inherits. */
    void rejectSettingsThatTheParentOverrides() {
        BeanFactory parent = beans.getParentBeanFactory();
        if (parent == null
                || !parent.containsBean(BEAN)
                || beans.getBeanNamesForType(MetaStoreClient.class, true, false).length > 0
                || isTrainingRun()) {
            return;
        }
        Connection inherited = parent.getBean(BEAN, Connection.class);
        if (inherited.isOpen()) {
            Settings unset = new Settings();
            unset.readClientProperties(Environments.copy(environment, source -> true));
            List<String> ignored = inherited.settings.changedIn(environment).stream()
                    .filter(unset.changedIn(environment)::contains)
                    .toList();
            check(
                    ignored.isEmpty(),
                    "a child context uses its parent's client, so " + ignored + " would have no effect;"
                            + " define a MetaStoreClient bean in the child");
        }
    }

    void close() {
        closer.run();
    }

    private Open open(ConfigurableEnvironment source, @Nullable MetaStoreConnectionDetails details) {
        Open opened;
        try {
            if (isTrainingRun()) {
                // Beans may use the client while they start, but must not reach the real store from a build machine.
                opened = start(MetaStore.inMemory(), Settings.defaults());
            } else if (details != null) {
                opened = connect(remote(details), settings.readClientProperties(source));
            } else {
                MetaStoreProperties properties = settings.read(source);
                opened = properties.endpoints().isEmpty()
                        ? start(member(properties), properties)
                        : connect(remote(properties), properties);
            }
        } catch (IllegalArgumentException invalid) {
            throw new InvalidSettingsException(String.valueOf(invalid.getMessage()));
        }
        Clients.setWorkGroup(opened.client(), work);
        open = opened;
        return opened;
    }

    private MetaStore.Builder member(MetaStoreProperties properties) {
        MetaStore.Builder builder = MemberSettings.builder(properties).metrics(metrics);
        customizers(MemberBuilderCustomizer.class).forEach(customizer -> customizer.customize(builder));
        return builder;
    }

    private Open start(MetaStore.Builder builder, MetaStoreProperties properties) {
        MetaStore member;
        try {
            member = builder.start();
        } catch (StartupException failed) {
            if (failed.reason() != StartupException.Reason.DIRECTORY_IN_USE) {
                throw failed;
            }
            throw new StartupException(
                    failed.reason(),
                    failed.getMessage() + "; Spring keeps the contexts of earlier tests running, so a test needs an"
                            + " empty metastore.data-dir and metastore.temporary=true",
                    failed);
        }
        closer = member::close;
        MetaStoreClient client = member.client().withTimeout(properties.timeout());
        if (properties.username() != null && properties.password() != null) {
            client = client.withCredentials(properties.username(), properties.password());
        }
        return new Open(properties, view(client, properties), member);
    }

    private Open connect(RemoteBuilder builder, MetaStoreProperties properties) {
        builder.timeout(properties.timeout()).metrics(metrics);
        customizers(RemoteBuilderCustomizer.class).forEach(customizer -> customizer.customize(builder));
        RemoteClient client = builder.connect();
        closer = client::close;
        return new Open(properties, view(client, properties), null);
    }

    private <T> Stream<T> customizers(Class<T> type) {
        // Without eager initialization, because an import calls this before Spring may create beans.
        return beans.getBeanProvider(type, false).orderedStream();
    }

    private static RemoteBuilder remote(MetaStoreConnectionDetails details) {
        RemoteBuilder builder = MetaStore.remote(String.join(",", details.getEndpoints()));
        Credentials login = details.getCredentials();
        return login == null ? builder : builder.credentials(login.user(), login.password());
    }

    private RemoteBuilder remote(MetaStoreProperties properties) {
        RemoteBuilder builder = MetaStore.remote(String.join(",", properties.endpoints()));
        MetaStoreProperties.Tls tls = properties.tls();
        if (tls.trustedCa() != null) {
            builder.trustedCa(Settings.file(tls.trustedCa()));
        }
        if (tls.certificate() != null && tls.key() != null) {
            builder.clientCertificate(Settings.file(tls.certificate()), Settings.file(tls.key()));
        }
        if (properties.sslBundle() != null) {
            builder.tls(BundleContext.of(beans.getBean(SslBundles.class), properties.sslBundle()));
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
