package io.metastore.embedded.internal.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackoffsTest {
    private static final ByteString HOT = ByteString.copyFromUtf8("hot");
    private static final ByteString OTHER = ByteString.copyFromUtf8("other");

    @Test
    void backoffOfAKeyShrinksWithTimeAndSparesOtherKeys() {
        Backoffs backoffs = new Backoffs();
        backoffs.remember(List.of(HOT), 100, -1000);

        assertThat(backoffs.remainingNanos(List.of(OTHER, HOT), -970)).isEqualTo(70);
        assertThat(backoffs.remainingNanos(List.of(OTHER), -970)).isZero();
        assertThat(backoffs.remainingNanos(List.of(HOT), 0)).isZero();
    }
}
