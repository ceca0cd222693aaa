package example;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** An HTTP service that stores settings in an embedded member, and imports them as its own configuration. */
@SpringBootApplication
public class SettingsService {
    public static void main(String[] args) {
        SpringApplication.run(SettingsService.class, args);
    }
}
