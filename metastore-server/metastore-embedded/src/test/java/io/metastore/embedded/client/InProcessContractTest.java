package io.metastore.embedded.client;

import io.metastore.embedded.testing.TestCluster;
import org.junit.jupiter.api.Tag;

@Tag("long")
class InProcessContractTest extends ClientContract {
    InProcessContractTest() {
        super(Backend.Ours.start(TestCluster::client));
    }
}
