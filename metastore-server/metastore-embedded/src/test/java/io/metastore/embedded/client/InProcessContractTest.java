package io.metastore.embedded.client;

import io.metastore.embedded.testing.TestCluster;

class InProcessContractTest extends ClientContract {
    InProcessContractTest() {
        super(Backend.Ours.start(TestCluster::client));
    }
}
