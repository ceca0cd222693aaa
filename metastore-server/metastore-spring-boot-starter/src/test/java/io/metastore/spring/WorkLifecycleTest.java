package io.metastore.spring;

import static io.metastore.spring.Apps.TEMPORARY;
import static io.metastore.spring.Apps.await;
import static io.metastore.spring.Apps.client;
import static io.metastore.spring.Apps.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.recipes.PeriodicTask;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.recipes.Registration;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.recipes.Workers;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.autoproxy.BeanNameAutoProxyCreator;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.support.CronExpression;

@Timeout(120)
@SuppressWarnings("try") // contexts are held for their effect
class WorkLifecycleTest {
    private static final Duration CENTURY = Duration.ofDays(36_500);

    /** Long enough for work that is wrongly admitted to begin. */
    private static final long QUIET_MILLIS = 300;

    private static final BlockingQueue<String> EVENTS = new LinkedBlockingQueue<>();

    /** A store that outlives the contexts. */
    private static MetaStore outside;

    @BeforeEach
    void open() {
        EVENTS.clear();
        outside = MetaStore.inMemory().start();
    }

    @AfterEach
    void close() {
        outside.close();
    }

    /** Has the default phase, like the workers. */
    static class Connections implements SmartLifecycle {
        private volatile boolean running;

        @Override
        public void start() {
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }

    abstract static class Work {
        abstract void work(String name, Connections connections);

        @Bean
        Connections connections() {
            return new Connections();
        }

        @Bean
        Workers workers(MetaStoreClient client, Connections connections) {
            client.put("q/jobs/backlog", "");
            return WorkQueue.on(client, "q/").consume(1, job -> work("job", connections));
        }

        @Bean
        PeriodicTask task(MetaStoreClient client, Connections connections) {
            PeriodicTask task = PeriodicTask.start(client, "task", CENTURY, () -> work("task", connections));
            task.whenReady().join();
            return task;
        }
    }

    static class Quick extends Work {
        @Override
        void work(String name, Connections connections) {
            EVENTS.add(name + " connected=" + connections.isRunning());
        }
    }

    static class SlowStart extends Quick {
        @Bean
        @DependsOn({"workers", "task"})
        String slow() throws InterruptedException {
            Thread.sleep(QUIET_MILLIS);
            return "";
        }
    }

    static class OwnClient extends SlowStart {
        @Bean
        MetaStoreClient client() {
            return outside.client();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {SlowStart.class, OwnClient.class})
    void workStartsAfterTheOtherBeans(Class<?> beans) throws Exception {
        try (var app = start(beans, TEMPORARY)) {
            assertThat(twoEvents()).containsExactlyInAnyOrder("job connected=true", "task connected=true");
        }
        assertThatOtherClientsWork();
    }

    @Test
    void lazyInitializationStartsTheWork() throws Exception {
        try (var app = start(Quick.class, TEMPORARY, "spring.main.lazy-initialization=true")) {
            assertThat(twoEvents()).containsExactlyInAnyOrder("job connected=true", "task connected=true");
        }
    }

    @Test
    void trainingRunStartsNoWork() throws Exception {
        // Spring halts the JVM only if it finds the property when it loads this class.
        new DefaultLifecycleProcessor();
        SpringProperties.setProperty("spring.context.exit", "onRefresh");
        try (var app = start(OwnClient.class)) {
            assertThat(EVENTS.poll(QUIET_MILLIS, TimeUnit.MILLISECONDS)).isNull();
        } finally {
            SpringProperties.setProperty("spring.context.exit", null);
        }
    }

    static class FailingStart extends OwnClient {
        @Bean
        @DependsOn("slow")
        Object failing() {
            throw new IllegalStateException("expected by the test");
        }
    }

    @Test
    void failedStartRunsNoWorkAndHoldsBackNoOther() throws Exception {
        assertThatThrownBy(() -> start(FailingStart.class)).hasRootCauseMessage("expected by the test");

        assertThat(EVENTS).isEmpty();
        assertThatOtherClientsWork();
    }

    static class BusyAtClose extends Work {
        private final CountDownLatch closing = new CountDownLatch(1);

        @EventListener(ContextClosedEvent.class)
        void onClose() {
            closing.countDown();
        }

        @Bean
        MetaStoreClient client() {
            return outside.client();
        }

        @Override
        void work(String name, Connections connections) {
            EVENTS.add("started");
            try {
                closing.await();
                Thread.sleep(isStuck() ? CENTURY.toMillis() : QUIET_MILLIS);
                EVENTS.add(name + " connected=" + connections.isRunning());
            } catch (InterruptedException interrupted) {
                EVENTS.add(name + " interrupted connected=" + connections.isRunning());
                Thread.currentThread().interrupt();
            }
        }

        boolean isStuck() {
            return false;
        }
    }

    @Test
    void runningWorkFinishesBeforeTheOtherBeansStop() throws Exception {
        try (var app = start(BusyAtClose.class)) {
            twoEvents();
        }
        assertThat(EVENTS).containsExactlyInAnyOrder("job connected=true", "task connected=true");
        assertThat(outside.client().get("q/jobs/backlog")).isEmpty();
        assertThat(outside.client().get("task")).isPresent();
    }

    static class Stuck extends BusyAtClose {
        @Override
        boolean isStuck() {
            return true;
        }
    }

    @Test
    void springsTimeoutInterruptsWorkAndLeavesItForAnotherInstance() throws Exception {
        try (var app = start(Stuck.class, "spring.lifecycle.timeout-per-shutdown-phase=100ms")) {
            twoEvents();
        }
        assertThat(twoEvents())
                .containsExactlyInAnyOrder("job interrupted connected=true", "task interrupted connected=true");
        assertThat(outside.client().get("q/jobs/backlog")).isPresent();
        assertThat(outside.client().get("task")).isEmpty();
    }

    @Test
    void laterWorkStartsAtOnceAndFollowsAPauseOfTheContext() throws Exception {
        try (var app = start(TEMPORARY);
                WorkQueue queue = WorkQueue.on(client(app), "q/")) {
            queue.consume(2, job -> EVENTS.add(job.value()));
            queue.add("first");
            assertThat(EVENTS.take()).isEqualTo("first");

            app.stop();
            queue.add("second");
            CronExpression cron = CronExpression.parse("* * * * * *");
            PeriodicTask.start(client(app), "task", ZoneOffset.UTC, cron::next, () -> EVENTS.add("task"));
            assertThat(EVENTS.poll(QUIET_MILLIS, TimeUnit.MILLISECONDS)).isNull();
            assertThatOtherClientsWork();

            app.start();
            await("both have run", () -> EVENTS.containsAll(List.of("second", "task")));
        }
    }

    record Elected() {}

    static class Announcing {
        @Bean
        MetaStoreClient client() {
            return outside.client();
        }

        @Bean
        Connections connections() {
            return new Connections();
        }

        @Bean
        LeaderLatch latch(MetaStoreClient client, Connections connections, ApplicationEventPublisher publisher) {
            return LeaderLatch.start(client, "leader", "", new LeaderLatch.Listener() {
                @Override
                public void onElected(Leadership leadership) {
                    publisher.publishEvent(new Elected());
                }

                @Override
                public void onLost() {
                    EVENTS.add("lost connected=" + connections.isRunning());
                }
            });
        }

        @Bean
        Registration registration(MetaStoreClient client) {
            return Registration.start(client, "instance", "", Duration.ofHours(1));
        }

        @Bean
        @DependsOn({"latch", "registration"})
        PrefixCache cache(MetaStoreClient client) throws InterruptedException {
            Thread.sleep(QUIET_MILLIS);
            PrefixCache cache = PrefixCache.start(client, "");
            cache.whenReady().join();
            assertThat(cache.entries()).isEmpty();
            return cache;
        }

        @EventListener(Elected.class)
        void onElected() {
            EVENTS.add("elected");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void instanceIsAnnouncedOnlyWhileItsBeansRun(boolean lazy) throws Exception {
        try (var app = start(Announcing.class, "spring.main.lazy-initialization=" + lazy)) {
            assertThat(EVENTS.take()).isEqualTo("elected");
            await("it is registered", () -> outside.client().get("instance").isPresent());

            app.stop();

            assertThat(EVENTS).containsExactly("lost connected=true");
            assertThat(outside.client().scan("")).isEmpty();
        }
    }

    static class Advised {
        @Bean
        static BeanNameAutoProxyCreator proxies(Environment settings) {
            BeanNameAutoProxyCreator proxies = new BeanNameAutoProxyCreator();
            proxies.setBeanNames("metaStoreClient");
            proxies.setInterceptorNames("advice");
            proxies.setProxyTargetClass(settings.getRequiredProperty("subclass", Boolean.class));
            return proxies;
        }

        @Bean
        static MethodInterceptor advice() {
            return call -> {
                EVENTS.add(call.getMethod().getName());
                return call.proceed();
            };
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recipesWorkThroughAnAspect(boolean subclass) throws Exception {
        try (var app = start(Advised.class, TEMPORARY, "subclass=" + subclass);
                WorkQueue queue = WorkQueue.on(client(app), "q/")) {
            assertThat(AopUtils.isCglibProxy(client(app))).isEqualTo(subclass);
            queue.add("job");
            queue.consume(1, job -> {});

            await("the job is completed", () -> queue.size() == 0);
            assertThat(EVENTS).contains("transact");
        }
    }

    record Delivered(String id) {}

    /** Delivers each job to an event listener, which Spring registers only after all beans exist. */
    static class Webhooks {
        static final int BACKLOG = 20;

        static void addBacklog(WorkQueue queue) {
            IntStream.range(0, BACKLOG).forEach(_ -> queue.add("event"));
        }

        @Bean
        MetaStoreClient client() {
            return outside.client();
        }

        @Bean
        WorkQueue webhooks(MetaStoreClient client) {
            return WorkQueue.on(client, "q/");
        }

        @Bean
        Workers senders(WorkQueue webhooks, ApplicationEventPublisher publisher) {
            return webhooks.consume(2, job -> {
                Thread.sleep(20);
                publisher.publishEvent(new Delivered(job.id()));
            });
        }

        @Bean
        @DependsOn("senders")
        String slow(WorkQueue webhooks) throws InterruptedException {
            addBacklog(webhooks);
            Thread.sleep(QUIET_MILLIS);
            return "";
        }

        @EventListener
        void onDelivery(Delivered event) {
            EVENTS.add(event.id());
        }
    }

    @Test
    void rollingRestartWithABacklogLosesNoEvent() throws Exception {
        WorkQueue queue = WorkQueue.on(outside.client(), "q/");
        Deque<ConfigurableApplicationContext> instances = new ArrayDeque<>();
        try {
            instances.add(start(Webhooks.class));
            instances.add(start(Webhooks.class));
            for (int restart = 0; restart < 2; restart++) {
                Webhooks.addBacklog(queue);
                instances.removeFirst().close();
                instances.add(start(Webhooks.class));
            }
            await("the queue is empty", () -> queue.size() == 0);
        } finally {
            instances.forEach(ConfigurableApplicationContext::close);
        }

        // Each of the four starts and two stops had a backlog.
        assertThat(EVENTS).hasSize(6 * Webhooks.BACKLOG).doesNotHaveDuplicates();
    }

    private static List<String> twoEvents() throws InterruptedException {
        return List.of(EVENTS.take(), EVENTS.take());
    }

    private static void assertThatOtherClientsWork() throws InterruptedException {
        try (WorkQueue queue = WorkQueue.on(outside.client(), "other/")) {
            queue.add("job");
            queue.consume(1, job -> {});
            await("the job is completed", () -> queue.size() == 0);
        }
    }
}
