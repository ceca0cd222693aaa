package io.metastore.spring;

import static org.springframework.context.support.AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.recipes.PrefixCache;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.env.MapPropertySource;

/**
 * Keeps a property source equal to the keys of a prefix, and publishes each revision. Revisions wait while Spring creates the
 * beans, so that all beans start from the same one, and their listeners miss none.
 */
final class ImportedConfig implements ApplicationListener<ApplicationContextEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(ImportedConfig.class);

    private final ConfigurableApplicationContext context;
    private final String prefix;
    private final String sourceName;
    /** True once the beans exist, and false if the context closes first. */
    private final CompletableFuture<Boolean> started = new CompletableFuture<>();

    private final PrefixCache cache;

    // Guarded by this. The keys are sorted, so that a/b always wins over a.b.
    private final Map<String, String> keys = new TreeMap<>();
    private Map<String, String> properties = Map.of();
    private boolean loading = true;

    private ImportedConfig(
            ConfigurableApplicationContext context, String reservation, String prefix, MetaStoreClient client) {
        this.context = context;
        this.prefix = prefix;
        this.sourceName = "metastore:" + prefix;
        context.getEnvironment().getPropertySources().remove(sourceName); // a copy from the parent context
        context.getEnvironment().getPropertySources().replace(reservation, new MapPropertySource(sourceName, Map.of()));
        this.cache = PrefixCache.startByRevision(client, prefix, this::onRevision);
    }

    /** Replaces the reservation, and follows the prefix until the context closes. Returns the names of the first properties. */
    static Set<String> load(
            ConfigurableApplicationContext context, Reservation reservation, MetaStoreClient client, Duration timeout) {
        ImportedConfig config = new ImportedConfig(context, reservation.getName(), reservation.resource.prefix, client);
        // A failed start publishes no ContextClosedEvent.
        ((DefaultSingletonBeanRegistry) context.getBeanFactory())
                .registerDisposableBean("metaStoreConfig", config::close);
        context.addApplicationListener(config);
        return config.awaitKeys(timeout, reservation.resource.optional);
    }

    private Set<String> awaitKeys(Duration timeout, boolean optional) {
        try {
            cache.whenReady().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException unreachable) {
            if (!optional) {
                throw failure(
                        "no quorum responded within metastore.timeout, " + timeout.toMillis() + " ms", unreachable);
            }
            LOG.warn("starting without the optional configuration until the cluster responds prefix={}", prefix);
            cache.whenClosed().exceptionally(stopped -> {
                LOG.error("stopped loading the optional configuration prefix={}", prefix, stopped);
                return null;
            });
        } catch (ExecutionException rejected) {
            Throwable cause = Objects.requireNonNullElse(rejected.getCause(), rejected);
            throw failure(String.valueOf(cause.getMessage()), cause);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw failure("interrupted", interrupted);
        }
        synchronized (this) {
            loading = false;
            return properties.keySet();
        }
    }

    private IllegalStateException failure(String reason, Throwable cause) {
        return new IllegalStateException("cannot import " + sourceName + ": " + reason, cause);
    }

    private void onRevision(List<WatchEvent> events) {
        synchronized (this) {
            if (loading) {
                apply(events);
                return;
            }
        }
        if (started.join()) {
            ConfigChangedEvent change = apply(events);
            if (!change.changed().isEmpty()) {
                // Not publishEvent, which also notifies the parent context, although that has an environment of its
                // own.
                context.getBean(APPLICATION_EVENT_MULTICASTER_BEAN_NAME, ApplicationEventMulticaster.class)
                        .multicastEvent(change);
            }
        }
    }

    private synchronized ConfigChangedEvent apply(List<WatchEvent> events) {
        for (WatchEvent event : events) {
            event.current()
                    .ifPresentOrElse(entry -> keys.put(event.key(), entry.value()), () -> keys.remove(event.key()));
        }
        Map<String, String> before = properties;
        Map<String, String> after = new HashMap<>();
        keys.forEach((key, value) -> after.put(propertyName(key), value));
        properties = after;
        context.getEnvironment()
                .getPropertySources()
                .replace(sourceName, new MapPropertySource(sourceName, Map.copyOf(after)));
        Set<String> changed = events.stream()
                .map(event -> propertyName(event.key()))
                .filter(name -> !Objects.equals(before.get(name), after.get(name)))
                .collect(Collectors.toSet());
        return new ConfigChangedEvent(
                context, events.stream().mapToLong(WatchEvent::revision).max().orElse(0), changed, after);
    }

    private String propertyName(String key) {
        return key.substring(prefix.length()).replace('/', '.');
    }

    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        // The events of a child context, such as Actuator's on its own port, arrive here too.
        if (event.getApplicationContext().equals(context)) {
            if (event instanceof ContextRefreshedEvent) {
                started.complete(true);
            } else if (event instanceof ContextClosedEvent) {
                close();
            }
        }
    }

    private void close() {
        started.complete(false);
        cache.close();
    }
}
