package io.metastore.embedded.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.recipes.Registration;
import io.metastore.embedded.testing.Ports;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

@SuppressWarnings("try") // resources are held for their effect, or closed early
class WriteOnlyUserTest {
    @Test
    void registrationNeedsNoReadPermission() throws Exception {
        URI url = Ports.freeUrl();
        try (MetaStore store = MetaStore.inMemory().listen(url).start()) {
            new AuthAdmin(url)
                    .enable()
                    .logIn()
                    .post("role/grant", "{'name':'app','perm':{'permType':'WRITE','key':'eno='}}");
            try (RemoteClient app = connect(url, "app");
                    RemoteClient root = connect(url, "root");
                    Registration registration = Registration.start(app, "zz", "up", Duration.ofHours(1))) {
                registration.whenReady().get();

                assertThat(root.get("zz").map(KeyValue::value)).contains("up");
            }
        }
    }

    private static RemoteClient connect(URI url, String user) {
        return MetaStore.remote(List.of(url))
                .credentials(user, AuthAdmin.PASSWORD)
                .connect();
    }
}
