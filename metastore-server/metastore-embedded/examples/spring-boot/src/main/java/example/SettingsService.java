package example;

import io.metastore.embedded.MetaStore;
import java.nio.file.Path;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** An HTTP service that stores settings in an embedded member. Spring closes the member on shutdown. */
@SpringBootApplication
public class SettingsService {
    public static void main(String[] args) {
        SpringApplication.run(SettingsService.class, args);
    }

    @Bean
    MetaStore metaStore(@Value("${settings.data-dir}") String dataDir) {
        return MetaStore.inMemory(Path.of(dataDir)).start();
    }
}
