package io.metastore.embedded.client;

import io.metastore.embedded.testing.TestCluster;

class GrpcProxyContractIT extends ClientContract {
    GrpcProxyContractIT() throws Exception {
        super(Link.GRPC_PROXY.inFrontOf(Backend.Ours.start(TestCluster::client)));
    }
}
