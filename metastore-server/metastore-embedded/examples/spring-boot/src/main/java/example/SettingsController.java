package example;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import java.util.concurrent.CompletableFuture;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class SettingsController {
    private final AsyncMetaStoreClient client;

    SettingsController(MetaStoreClient client) {
        this.client = client.async();
    }

    @PutMapping("/settings/{name}")
    CompletableFuture<Long> put(@PathVariable String name, @RequestBody String value) {
        return client.put("config/" + name, value);
    }

    @GetMapping("/settings/{name}")
    CompletableFuture<ResponseEntity<String>> get(@PathVariable String name) {
        return client.get("config/" + name).thenApply(found -> ResponseEntity.of(found.map(KeyValue::value)));
    }
}
