package io.metastore.spring;

import static io.metastore.spring.Apps.IMPORT;
import static io.metastore.spring.Apps.TEMPORARY;
import static io.metastore.spring.Apps.await;
import static io.metastore.spring.Apps.client;
import static io.metastore.spring.Apps.health;
import static io.metastore.spring.Apps.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.Credentials;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.internal.setup.TestAuthority;
import io.metastore.embedded.testing.ClientCertificate;
import io.metastore.embedded.testing.TestCluster;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.ssl.SslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.MethodInterceptor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/** The application's own beans and property sources decide about the client, also for an import. */
@Timeout(120)
class TakeOverTest {
    private static TestCluster cluster;

    @TempDir
    Path directory;

    static class Greeter {
        @Bean
        StringBuilder greeting(@Value("${greeting:none}") String text) {
            return new StringBuilder(text);
        }
    }

    static class OwnClient extends Greeter {
        @Bean
        RemoteClient ownClient() {
            return MetaStore.remote(cluster.connectString())
                    .credentials("shop", "secret")
                    .connect();
        }
    }

    /** Has no class file, like a mock. */
    static class ProxyDecorator extends Greeter implements AutoCloseable {
        final RemoteClient target = new OwnClient().ownClient();

        @Bean
        MetaStoreClient client() {
            return proxy((_, method, arguments) -> method.invoke(target, arguments));
        }

        @Override
        public void close() {
            target.close();
        }
    }

    static class AopDecorator extends ProxyDecorator {
        @Bean
        @Override
        MetaStoreClient client() {
            return ProxyFactory.getProxy(MetaStoreClient.class, new SingletonTargetSource(target));
        }
    }

    /** Fails the start at any call. Like a relaxed mock, it could also respond to every call. */
    static class GeneratedMock extends Greeter {
        @Bean
        MetaStoreClient client() {
            return (MetaStoreClient) Enhancer.create(MetaStoreClient.class, (MethodInterceptor)
                    (mock, method, arguments, inherited) -> {
                        if (method.getDeclaringClass() == Object.class) {
                            return inherited.invokeSuper(mock, arguments);
                        }
                        throw new UnknownError("the starter has called " + method);
                    });
        }
    }

    static class StrictProxyMock extends Greeter {
        @Bean
        MetaStoreClient client() {
            return proxy((_, method, arguments) -> {
                if (method.getDeclaringClass() == Object.class) {
                    return method.invoke(this, arguments);
                }
                throw new AssertionError("unexpected call");
            });
        }
    }

    private static MetaStoreClient proxy(InvocationHandler handler) {
        return (MetaStoreClient) Proxy.newProxyInstance(
                TakeOverTest.class.getClassLoader(), new Class<?>[] {MetaStoreClient.class}, handler);
    }

    static class SecondClient {
        @Bean(defaultCandidate = false)
        RemoteClient second() {
            return MetaStore.connect(cluster.connectString());
        }
    }

    static class Details extends Greeter {
        @Bean
        MetaStoreConnectionDetails details() {
            return new MetaStoreConnectionDetails() {
                @Override
                public List<String> getEndpoints() {
                    return List.of(cluster.connectString());
                }

                @Override
                public Credentials getCredentials() {
                    return new Credentials("shop", "secret");
                }
            };
        }
    }

    static class Login extends Greeter {
        @Bean
        RemoteBuilderCustomizer login() {
            return builder -> builder.credentials(() -> new Credentials("shop", "secret"));
        }
    }

    static class LoginAndCondition extends Login {
        @Bean
        @ConditionalOnProperty("greeting")
        Object conditional() {
            return new Object();
        }
    }

    static class ConditionalCustomizer {
        @Bean
        @ConditionalOnProperty("greeting")
        RemoteBuilderCustomizer conditional() {
            return builder -> {};
        }
    }

    static class SmallTransactions {
        @Bean
        MemberBuilderCustomizer limit() {
            return builder -> builder.flags("--max-txn-ops=1");
        }
    }

    @PropertySource("file:${settings}")
    static class SettingsFile extends Greeter {}

    static class LateSource {
        @Bean
        static BeanFactoryPostProcessor source(ConfigurableEnvironment environment) {
            return beans -> environment
                    .getPropertySources()
                    .addFirst(new MapPropertySource("late", Map.of("metastore.namespace", "config/late/")));
        }
    }

    @BeforeAll
    static void startCluster() {
        cluster = TestCluster.builder().auth(true).start();
        cluster.addUser("shop", "secret", "config/");
        cluster.client().put("config/greeting", "imported");
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(classes = {OwnClient.class, Details.class, ProxyDecorator.class, AopDecorator.class})
    void beanReplacesTheStoreOfTheProperties(Class<?> beans) {
        try (var app = start(beans, IMPORT, "metastore.data-dir=" + directory)) {
            assertThat(app.getBeansOfType(MetaStoreClient.class)).hasSize(1);
            assertThat(app.getBean(StringBuilder.class)).hasToString("imported");
            assertThat(health(app)).startsWith("UP");
        }
        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(classes = {GeneratedMock.class, StrictProxyMock.class})
    void mockOfAnyLibraryImportsNothing(Class<?> beans) {
        try (var app = start(beans, IMPORT)) {
            assertThat(app.getBean(StringBuilder.class)).hasToString("none");
            assertThat(health(app)).startsWith("UNKNOWN");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"enabled-protocols=TLSv1.3", "ciphers=TLS_AES_256_GCM_SHA384"})
    void optionOfTheSslBundleStopsTheStart(String option) {
        String bundle = "spring.ssl.bundle.pem.store.";
        assertThatThrownBy(() -> start(
                        endpoints(),
                        "metastore.ssl-bundle=store",
                        bundle + "truststore.certificate=file:" + new TestAuthority(directory).certificate(),
                        bundle + "options." + option))
                .hasMessageContaining("a bundle without options");
    }

    @Test
    void clientThatIsNoDefaultCandidateLeavesTheStartersInPlace() {
        try (var app = start(SecondClient.class, IMPORT, TEMPORARY)) {
            assertThat(client(app)).isSameAs(app.getBean("metaStoreClient"));
            assertThat(health(app)).startsWith("UP");
        }
    }

    @Test
    void remoteCustomizerAppliesToTheImport() throws Exception {
        try (var app = start(Login.class, IMPORT, endpoints())) {
            assertThat(app.getBean(StringBuilder.class)).hasToString("imported");
            client(app).put("config/later", "too");
            await("it follows", () -> app.getEnvironment().containsProperty("later"));
        }
    }

    @Test
    void memberCustomizerOverridesTheProperties() {
        try (var app = start(SmallTransactions.class, IMPORT, TEMPORARY, "metastore.flags.max-txn-ops=9")) {
            assertThatThrownBy(() -> client(app).commit(Txn.of(Op.put("a", ""), Op.put("b", ""))))
                    .hasMessageContaining("too many operations");
        }
    }

    @Test
    void conditionThatMissesAnImportedKeyStopsTheStartUnlessAnArgumentSetsIt() {
        assertThatThrownBy(() -> start(LoginAndCondition.class, IMPORT, endpoints()))
                .hasMessageContaining("has read [greeting] before metastore:config/ could load");

        try (var app = start(LoginAndCondition.class, IMPORT, endpoints(), "greeting=argument")) {
            assertThat(app.containsBean("conditional")).isTrue();
        }
    }

    @Test
    void importUsesTheSettingsOfAPropertySourceAnnotation() throws Exception {
        Path file = Files.write(directory.resolve("store.properties"), List.of(login()));

        try (var app = start(SettingsFile.class, IMPORT, "settings=" + file)) {
            assertThat(app.getBean(StringBuilder.class)).hasToString("imported");
        }
    }

    @Test
    void lateSettingsApplyUnlessAnImportHasConnected() {
        try (var app = start(LateSource.class, login())) {
            client(app).put("a", "b");
            assertThat(cluster.client().get("config/late/a")).isPresent();
        }
        assertThatThrownBy(() -> start(LateSource.class, login(IMPORT)))
                .hasMessageContainingAll("already connected", "[metastore.namespace] changed");
        assertThatThrownBy(() -> start(ConditionalCustomizer.class, login(IMPORT)))
                .hasMessageContainingAll("already connected", "customizer");
    }

    @Test
    void sslBundleServesTheImportAndItsReloadReachesNewConnections() throws Exception {
        try (TestCluster secure = TestCluster.builder().mutualTls(true).start()) {
            secure.client().put("config/greeting", "over TLS");
            ClientCertificate certificate = secure.clientCertificate("shop");
            String bundle = "spring.ssl.bundle.pem.";
            try (var app = start(
                    "spring.config.import=optional:metastore:config/",
                    "metastore.endpoints=" + secure.connectString(),
                    "metastore.timeout=1s",
                    "metastore.ssl-bundle=store",
                    bundle + "store.truststore.certificate=file:" + new TestAuthority(directory).certificate(),
                    bundle + "renewed.truststore.certificate=file:" + secure.certificate(),
                    bundle + "renewed.keystore.certificate=file:" + certificate.certificate(),
                    bundle + "renewed.keystore.private-key=file:" + certificate.key())) {
                assertThat(client(app).connectionState()).isNotEqualTo(ConnectionState.CONNECTED);

                app.getBean(SslBundleRegistry.class)
                        .updateBundle("store", app.getBean(SslBundles.class).getBundle("renewed"));

                await(
                        "it has loaded",
                        () -> "over TLS".equals(app.getEnvironment().getProperty("greeting")));
            }
        }
    }

    private static String endpoints() {
        return "metastore.endpoints=" + cluster.connectString();
    }

    private static String[] login(String... more) {
        return Stream.concat(
                        Stream.of(endpoints(), "metastore.username=shop", "metastore.password=secret"), Stream.of(more))
                .toArray(String[]::new);
    }
}
