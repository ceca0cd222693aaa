package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests writes whose responses fit one member's memory limit but not another's. */
@Timeout(30)
class LargeResponseTest {
    private static final int KEYS = 12;
    private static final MvccConfig SMALL = new MvccConfig(1 << 20, 1 << 20, 10_000, 100, Duration.ZERO, 100, 4096);

    private final Machine large = new Machine();
    private final Machine small = new Machine(SMALL);

    @BeforeEach
    void fill() {
        for (int i = 0; i < KEYS; i++) {
            Command put = Commands.put("k" + i + "=" + "v".repeat(1000));
            large.applied(put);
            small.applied(put);
        }
    }

    @AfterEach
    void close() {
        large.close();
        small.close();
    }

    static Stream<Command> writes() {
        return Stream.of(
                Commands.delete(">=k prev"),
                Commands.txn("then delete >=k prev, put k=1"),
                Commands.txn("then put k=1, get >=k, delete k1, txn{then get >=k, put l=1}"),
                Commands.txn("then put k=1, " + forEachKey("get k%d")),
                Commands.txn("then " + forEachKey("put k%d=1 prev")));
    }

    private static String forEachKey(String operation) {
        return IntStream.range(0, KEYS)
                .mapToObj(i -> String.format(Locale.ROOT, operation, i))
                .collect(Collectors.joining(", "));
    }

    @ParameterizedTest
    @MethodSource("writes")
    void writeTakesEffectEvenIfResponseIsTooLarge(Command write) {
        assertThat(large.apply(write)).isInstanceOf(Outcome.Applied.class);
        Outcome outcome = small.apply(write);

        assertThatThrownBy(outcome::orThrow)
                .isInstanceOf(ResponseTooLargeException.class)
                .hasMessageMatching("grpc: trying to send message larger than max \\(1\\d{4} vs\\. 10000\\)");
        assertThat(small.events).isEqualTo(large.events);
        assertThat(StateDigest.hashesOf(small.state)).isEqualTo(StateDigest.hashesOf(large.state));
        assertThat(small.put("k1=2 prev")).isEqualTo(large.put("k1=2 prev"));
    }

    @Test
    void omittedKeysDoNotCountTowardsResponseLimit() {
        String newest = "then put l=1, get [k,l) limit=1 order=2 target=3";

        assertThat(small.txn(newest)).isEqualTo(large.txn(newest));
    }
}
