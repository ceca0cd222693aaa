package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.testing.Ports;
import java.net.URI;
import org.junit.jupiter.api.Test;

/** Every writer may use the markers whose keys it knows, so no call may show it another's. */
class MarkerAccessTest {
    private static final String RESERVED = "\uDBFF\uDFFFmetastore/";

    @Test
    void userCannotFindAnotherUsersMarker() throws Exception {
        URI url = Ports.freeUrl();
        try (MetaStore store =
                MetaStore.inMemory().listen(url).flags("--bcrypt-cost=4").start()) {
            AuthAdmin admin = new AuthAdmin(url).enable().logIn().addAppUser("other");
            admin.post("user/add", "{'name':'reader','password':'open-sesame'}");
            MetaStoreClient other = store.client().withCredentials("other", AuthAdmin.PASSWORD);
            Counter.on(store.client().withCredentials("app", AuthAdmin.PASSWORD), "n")
                    .increment();
            KeyValue marker = store.client()
                    .withCredentials("root", AuthAdmin.PASSWORD)
                    .scan(RESERVED)
                    .iterator()
                    .next();

            assertRejected(Reason.PERMISSION_DENIED, () -> other.scan(RESERVED));
            assertRejected(Reason.PERMISSION_DENIED, () -> other.scan(marker.key()));
            assertRejected(Reason.PERMISSION_DENIED, () -> other.deletePrefix(RESERVED));
            assertRejected(Reason.PERMISSION_DENIED, () -> other.watchPrefix(RESERVED, event -> {}));
            assertRejected(Reason.PERMISSION_DENIED, () -> other.put(RESERVED + "guessable", ""));
            assertRejected(Reason.PERMISSION_DENIED, () -> other.put(marker.key(), "without a lease"));
            assertRejected(Reason.INVALID_REQUEST, () -> other.put(marker.key(), new byte[65]));
            assertRejected(
                    Reason.PERMISSION_DENIED,
                    () -> store.client()
                            .withCredentials("reader", AuthAdmin.PASSWORD)
                            .delete(marker.key()));
            admin.logIn("other");
            assertThat(admin.post("../lease/leases", "{}")).doesNotContain("leases");
            assertThatThrownBy(() -> admin.post("../lease/timetolive", "{'ID':'" + marker.leaseId() + "','keys':true}"))
                    .hasMessageContaining("permission denied");
        }
    }
}
