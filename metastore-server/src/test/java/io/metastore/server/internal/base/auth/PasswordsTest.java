package io.metastore.server.internal.base.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.base.scheduler.FairLane;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
class PasswordsTest {
    private static final int BCRYPT_COST = 4;

    private final Passwords passwords = new Passwords(BCRYPT_COST, Runnable::run);

    /** The hashes were generated with libxcrypt. */
    @ParameterizedTest
    @CsvSource({
        "secret, $2a$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW",
    })
    void verifiesLibxcryptHashes(String password, String hash) {
        assertThat(passwords.matches(password, ByteString.copyFromUtf8(hash)).join())
                .isTrue();
        assertThat(passwords.matches("other", ByteString.copyFromUtf8(hash)).join())
                .isFalse();
    }

    /** etcd stores this hash for a user that was added with only a hash. */
    @Test
    void emptyPasswordDoesNotMatchItsOwnHash() {
        String hash = "$2a$04$abcdefghijklmnopqrstuubyCG3zY1GIXMyxfivm.ClDiInHzxjiq";
        assertThat(passwords.matches("", ByteString.copyFromUtf8(hash)).join()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "secret",
                "\u5bc6\u7801",
                "123456789012345678901234567890123456789012345678901234567890123456789012"
            })
    void hashIsSaltedAndMatchesOnlyItsPassword(String password) {
        String hash = hashOf(password);

        assertThat(hash).startsWith("$2a$04$").hasSize(60);
        assertThat(passwords.matches(password, ByteString.copyFromUtf8(hash)).join())
                .isTrue();
        assertThat(passwords
                        .matches(password + "x", ByteString.copyFromUtf8(hash))
                        .join())
                // As in etcd, the comparison ignores everything after the 72nd byte.
                .isEqualTo(password.length() == 72);
        assertThat(hashOf(password)).as("salted").isNotEqualTo(hash);
    }

    private String hashOf(String password) {
        return new String(Base64.getDecoder().decode(passwords.hash(password).join()), StandardCharsets.UTF_8);
    }

    @Test
    void overlongPasswordIsRejectedNotTruncated() {
        Passwords.check("x".repeat(72));
        assertThatThrownBy(() -> Passwords.check("x".repeat(73))).hasMessage(EtcdError.PASSWORD_TOO_LONG.text());
        assertThatThrownBy(() -> Passwords.check("\u00fc".repeat(37))).hasMessage(EtcdError.PASSWORD_TOO_LONG.text());
    }

    /** Thousands of logins may be queued at once, each with its password. */
    @Test
    void onlyThePrefixOfALongPasswordIsRetained() {
        String password = "\u00fc".repeat(36);

        String kept = Passwords.beginning(password + "x".repeat(1_000_000));

        assertThat(kept).hasSizeLessThan(1_000);
        assertThat(passwords
                        .matches(kept, ByteString.copyFromUtf8(hashOf(password)))
                        .join())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "no hash", "$2a$04$tooshort", "$9z$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"
            })
    void malformedHashMatchesNothing(String hash) {
        assertThat(passwords.matches("", ByteString.copyFromUtf8(hash)).join()).isFalse();
    }

    @Test
    void unknownUserAlsoCostsAPasswordComparison() {
        Queue<Runnable> slow = new ArrayDeque<>();
        CompletableFuture<Boolean> unknownUser =
                new Passwords(BCRYPT_COST, slow::add).matches("secret", ByteString.EMPTY);

        assertThat(slow).hasSize(1);
        slow.remove().run();
        assertThat(unknownUser.join()).isFalse();
    }

    @Test
    void loginOvertakesAnotherClientsGuessesAndAbandonedOnesAreSkipped() {
        Queue<Runnable> workers = new ArrayDeque<>();
        Passwords fair =
                new Passwords(BCRYPT_COST, new FairLane(workers::add, 1, 1, new AtomicLong()::incrementAndGet));
        List<String> order = new ArrayList<>();
        List<CompletableFuture<Boolean>> guesses = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            guesses.add(fair.matches("wrong" + i, ByteString.EMPTY, "guesser", () -> order.add("guess")));
        }
        var login = fair.matches("right", ByteString.copyFromUtf8(hashOf("right")), "user", () -> !order.add("login"));

        workers.remove().run();

        assertThat(login).isCompletedWithValue(true);
        assertThat(order.indexOf("login")).isEqualTo(1);
        assertThat(guesses).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void fullQueueRejectsWithTooManyRequests() {
        Passwords full = new Passwords(BCRYPT_COST, work -> {
            throw new RejectedExecutionException("full");
        });

        assertThatThrownBy(() -> full.hash("secret").join()).hasMessageContaining(EtcdError.TOO_MANY_REQUESTS.text());
    }
}
