package io.metastore.embedded.client;

import io.metastore.embedded.MetaStore;

class RemoteContractTest extends ClientContract {
    RemoteContractTest() {
        super(Backend.Ours.start(cluster -> MetaStore.connect(cluster.clientEndpoints())));
    }
}
