package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;

import io.metastore.embedded.client.MetaStoreClient;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Decides when a context imports its keys. If properties alone define the client, they load before Spring reads the configuration
 * classes, so that conditions see them. Otherwise {@link StoreStartup} loads them through the client bean, before the other
 * beans. A context without the auto-configuration loads none.
 */
final class PendingImport {
    private static final Logger LOG = LoggerFactory.getLogger(PendingImport.class);
    private static final String BEAN = "metaStorePendingImport";

    private final ConfigurableApplicationContext context;
    private final Reservation reservation;
    private boolean loaded;

    private PendingImport(ConfigurableApplicationContext context, Reservation reservation) {
        this.context = context;
        this.reservation = reservation;
    }

    /** Runs before Spring reads the configuration classes. */
    static void begin(ConfigurableApplicationContext context, Reservation reservation) {
        PendingImport pending = new PendingImport(context, reservation);
        ApplicationContext parent = context.getParent();
        MetaStoreClient inherited = parent == null
                ? null
                : parent.getBeanProvider(MetaStoreClient.class).getIfUnique();
        Preview preview = Preview.of(context);
        if (inherited != null && !preview.hasClient()) {
            if (pending.canLoadFrom(inherited)) {
                pending.load(inherited, preview.environment());
            }
            return;
        }
        if (preview.wantsStore() && !preview.needsBeans() && !Settings.hasSslBundle(preview.environment())) {
            Connection connection = Connection.in(context.getBeanFactory());
            pending.load(connection.openForImport(preview.environment()).client(), preview.environment());
        } else {
            reservation.lookups.clear();
            context.getBeanFactory().registerSingleton(BEAN, pending);
        }
    }

    /** Actuator's conditions read the web port, but only to compare it with a management port. */
    static void afterConditions(ConfigurableListableBeanFactory beans) {
        if (beans.getSingleton(BEAN) instanceof PendingImport pending
                && !pending.context.getEnvironment().containsProperty("management.server.port")) {
            pending.reservation.lookups.remove("server.port");
        }
    }

    /** Loads the keys through the client bean, if the context still waits for them. */
    static void finish(ConfigurableListableBeanFactory beans) {
        if (beans.getSingleton(BEAN) instanceof PendingImport pending && !pending.loaded) {
            pending.loaded = true;
            MetaStoreClient client = beans.getBean(MetaStoreClient.class);
            if (pending.canLoadFrom(client)) {
                pending.rejectMissedLookups(pending.load(client, pending.context.getEnvironment()));
            }
        }
    }

    private boolean canLoadFrom(MetaStoreClient client) {
        boolean isMock = Connection.in(context.getBeanFactory()).isMock(client);
        if (isMock) {
            LOG.warn(
                    "importing nothing, because the client is a mock import={} class={}",
                    reservation.resource,
                    client.getClass().getName());
        }
        return !isMock;
    }

    private Set<String> load(MetaStoreClient client, ConfigurableEnvironment settings) {
        return ImportedConfig.load(context, reservation, client, Settings.timeout(settings));
    }

    /** A condition that has read a property without its imported value would silently select the wrong beans. */
    private void rejectMissedLookups(Set<String> imported) {
        Set<ConfigurationPropertyName> read =
                reservation.lookups.stream().map(PendingImport::relaxed).collect(Collectors.toSet());
        List<String> missed = imported.stream()
                .filter(name ->
                        read.contains(relaxed(name)) && !name.matches("(metastore|logging|spring\\.profiles)\\..*"))
                .sorted()
                .toList();
        check(
                missed.isEmpty(),
                "a condition or an early bean has read " + missed + " before " + reservation.resource + " could load,"
                        + " because the client depends on other beans; set these properties as arguments or variables,"
                        + " or move them from the store to a file");
    }

    private static ConfigurationPropertyName relaxed(String name) {
        return ConfigurationPropertyName.adapt(name, '.');
    }
}
