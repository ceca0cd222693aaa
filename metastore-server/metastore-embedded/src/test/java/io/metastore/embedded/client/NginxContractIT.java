package io.metastore.embedded.client;

import io.metastore.embedded.testing.TestCluster;

class NginxContractIT extends ClientContract {
    NginxContractIT() throws Exception {
        super(Link.NGINX.inFrontOf(Backend.Ours.start(TestCluster::client)));
    }
}
