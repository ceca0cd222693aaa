package io.metastore.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/** Starts real applications, with only the API that Spring Boot 3 and 4 share. */
final class Apps {
    static final String TEMPORARY = "metastore.temporary=true";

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
}
