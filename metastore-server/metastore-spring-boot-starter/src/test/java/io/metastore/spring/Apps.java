package io.metastore.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.MetaStoreClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ReflectionUtils;

/** Starts real applications, with only the API that Spring Boot 3 and 4 share. */
final class Apps {
    static final String TEMPORARY = "metastore.temporary=true";
    static final String IMPORT = "spring.config.import=metastore:config/";

    @EnableAutoConfiguration
    static class Plain {}

    private Apps() {}

    static ConfigurableApplicationContext start(String... properties) {
        return start(Plain.class, properties);
    }

    static ConfigurableApplicationContext start(Class<?> beans, String... properties) {
        SpringApplication application = new SpringApplication(Plain.class, beans);
        application.setWebApplicationType(WebApplicationType.NONE);
        application.setBannerMode(Banner.Mode.OFF);
        return application.run(Stream.concat(Stream.of("spring.config.name=starter-test"), Stream.of(properties))
                .map(property -> "--" + property)
                .toArray(String[]::new));
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - start).as("waiting until " + what).isLessThan(60_000_000_000L);
            Thread.sleep(20);
        }
    }

    static MetaStoreClient client(ApplicationContext app) {
        return app.getBean(MetaStoreClient.class);
    }

    static ApplicationAvailability availability(ApplicationContext app) {
        return app.getBean(ApplicationAvailability.class);
    }

    static boolean isReady(ApplicationContext app) {
        return availability(app).getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC;
    }

    /** By reflection, because the indicator's type depends on the version of Spring Boot. */
    static String health(ApplicationContext app) {
        Object indicator = app.getBean("metastoreHealthIndicator");
        return String.valueOf(ReflectionUtils.invokeMethod(
                ReflectionUtils.findMethod(indicator.getClass().getInterfaces()[0], "health"), indicator));
    }
}
