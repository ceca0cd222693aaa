package io.metastore.server.internal.services.grpc.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import io.grpc.Context;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.server.internal.base.auth.Passwords;
import io.metastore.server.process.Requests;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LoginsTest {
    private static final int ALLOWANCE = 3;

    @Test
    void burstOfGuessesIsVerifiedOnlyUpToTheAllowance() {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            enableAuth(state);
            Queue<Runnable> checks = new ArrayDeque<>();
            Logins logins = new Logins(new AuthService.Parts(
                    new Access(state.auth(), null, connection -> null, () -> CompletableFuture.completedFuture(null)),
                    null,
                    new Passwords(4, checks::add),
                    new LoginBackoff(ALLOWANCE, () -> 0, new Random(1)),
                    null,
                    null,
                    null,
                    null,
                    null));
            List<CompletableFuture<EtcdError>> errors = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                errors.add(logins.logIn(InetAddresses.forString("192.0.2.1"), "user" + i, "guess", Context.ROOT)
                        .handle((response, failure) -> ((EtcdException) failure.getCause()).error()));
            }

            checks.forEach(Runnable::run);

            assertThat(errors.subList(0, ALLOWANCE))
                    .map(CompletableFuture::join)
                    .containsOnly(EtcdError.AUTH_FAILED);
            assertThat(errors.subList(ALLOWANCE, 50))
                    .map(CompletableFuture::join)
                    .containsOnly(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    private static void enableAuth(StateMachine state) {
        for (AuthChange change : List.of(
                new AuthChange.AddUser(AuthUserAddRequest.newBuilder()
                        .setName("root")
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build()),
                new AuthChange.GrantRole(Requests.grantRole("root", "root")),
                new AuthChange.Enable())) {
            state.apply(new Command.ChangeAuth(change), 1, 1);
        }
        state.commit(1, 1);
    }
}
