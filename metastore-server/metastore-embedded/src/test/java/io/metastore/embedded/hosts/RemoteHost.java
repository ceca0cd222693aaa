package io.metastore.embedded.hosts;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.recipes.Registration;
import java.nio.file.Path;
import java.time.Duration;

/** An application for {@code ShadedJarIT} that only connects. Its arguments are an endpoint, a certificate and its key. */
public final class RemoteHost {
    private RemoteHost() {}

    public static void main(String[] args) {
        Path certificate = Path.of(args[1]);
        try (RemoteClient client = MetaStore.remote(args[0])
                        .trustedCa(certificate)
                        .clientCertificate(certificate, Path.of(args[2]))
                        .connect();
                Registration registration = Registration.start(client, "registered", "", Duration.ofMinutes(1))) {
            registration.whenReady().join();
            client.put("members", String.valueOf(client.admin().members().size()));
        }
    }
}
