package example;

import io.metastore.spring.ConfigChangedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Greeting {
    record Text(String salutation, String name) {}

    private final Environment environment;
    private volatile Text text;

    Greeting(Environment environment) {
        this.environment = environment;
        reload();
    }

    @EventListener(ConfigChangedEvent.class)
    void reload() {
        text = Binder.get(environment).bindOrCreate("greeting", Text.class);
    }

    @GetMapping("/greeting")
    String greet() {
        Text current = text;
        return current.salutation() + ", " + current.name();
    }
}
