package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.recipes.JobFailedException;
import io.metastore.embedded.recipes.PeriodicTask;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.recipes.Workers;
import io.metastore.spring.ConfigChangedEvent;
import java.time.Duration;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.support.CronExpression;

/** The workers of docs/java/spring-boot.md. */
@SpringBootTest(properties = {"metastore.data-dir=", "metastore.temporary=true", "webhooks.workers=${count:0}"})
@Import(WebhooksTest.Webhooks.class)
class WebhooksTest {
    static class Webhooks {
        @Bean
        WorkQueue webhooks(MetaStoreClient client) {
            return WorkQueue.on(client, "webhooks/");
        }

        @Bean
        Workers senders(WorkQueue webhooks, @Value("${webhooks.workers:4}") int count) {
            return webhooks.consume(count, job -> {
                int status = post(job.id(), job.value());
                if (status == 410) {
                    throw JobFailedException.giveUp("the receiver is gone");
                } else if (status >= 300) {
                    throw JobFailedException.retryAfter(Duration.ofMinutes(job.attempt()), "status " + status);
                }
            });
        }

        @Bean
        ApplicationListener<ConfigChangedEvent> resize(Workers senders, Environment settings) {
            return change -> senders.resize(settings.getProperty("webhooks.workers", Integer.class, 4));
        }

        @Bean
        PeriodicTask cleanup(MetaStoreClient client) {
            CronExpression nightly = CronExpression.parse("0 30 3 * * *");
            ZoneId zone = ZoneId.of("Europe/Berlin");
            return PeriodicTask.start(client, "cleanup", zone, nightly::next, () -> client.deletePrefix("sessions/"));
        }

        /** In this test, a job's value is the receiver's response. */
        private static int post(String id, String body) {
            return Integer.parseInt(body);
        }
    }

    @Test
    void keyStartsTheSenders(@Autowired MetaStoreClient client, @Autowired WorkQueue webhooks) {
        webhooks.add("200");
        webhooks.add("410");
        String busy = webhooks.add("503");

        client.put("config/count", "1");

        await().atMost(Duration.ofMinutes(1))
                .until(() -> webhooks.size() == 1 && client.get("cleanup").isPresent());
        assertThat(client.get("webhooks/jobs/" + busy)).isPresent();
        assertThat(client.scan("webhooks/dead/errors/")).map(KeyValue::value).containsExactly("the receiver is gone");
    }
}
