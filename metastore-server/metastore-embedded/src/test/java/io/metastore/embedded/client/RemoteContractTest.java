package io.metastore.embedded.client;

import io.metastore.embedded.MetaStore;
import org.junit.jupiter.api.Tag;

@Tag("long")
class RemoteContractTest extends ClientContract {
    RemoteContractTest() throws Exception {
        super(Link.selected().inFrontOf(Backend.Ours.start(cluster -> MetaStore.connect(cluster.clientEndpoints()))));
    }
}
