package io.metastore.server.process.faults;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;

/** Enables auth on a member whose clients have a certificate that names the root user. */
final class RootByCertificate {
    private RootByCertificate() {}

    static void enableAuth(ProcessMember member) {
        ManagedChannel channel = member.channel();
        try {
            AuthGrpc.AuthBlockingStub auth =
                    AuthGrpc.newBlockingStub(channel).withDeadlineAfter(FaultContext.WORK_TIMEOUT);
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName("root")
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                    .build());
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
            auth.userGrantRole(Requests.grantRole("root", "root"));
            auth.authEnable(AuthEnableRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }
}
