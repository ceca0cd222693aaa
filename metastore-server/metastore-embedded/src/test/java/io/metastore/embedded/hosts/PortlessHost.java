package io.metastore.embedded.hosts;

import io.metastore.embedded.MetaStore;
import java.util.concurrent.CompletableFuture;

/** An application for {@code ShadedJarIT} whose member opens no port. */
public final class PortlessHost {
    private PortlessHost() {}

    public static void main(String[] args) {
        try (MetaStore store = MetaStore.inMemory().start()) {
            CompletableFuture<String> key = new CompletableFuture<>();
            store.client().watch("greeting", event -> key.complete(event.key()));
            store.client().put("greeting", "hello");
            System.out.println("changed: " + key.join());
        }
    }
}
