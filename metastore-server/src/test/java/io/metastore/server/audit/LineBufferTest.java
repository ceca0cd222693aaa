package io.metastore.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Numbers, which are not written by the JDK. */
@Timeout(20)
class LineBufferTest {
    private static final int DIGITS_OF_A_LONG = 19;

    private static String textOf(LineBuffer line) {
        return new String(line.array(), 0, line.size(), StandardCharsets.US_ASCII);
    }

    @Test
    void numbersOfAnyLengthAreWhole() {
        List<Long> numbers = new ArrayList<>(List.of(0L, -1L, Long.MIN_VALUE, Long.MAX_VALUE));
        long power = 1;
        for (int digits = 1; digits <= DIGITS_OF_A_LONG; digits++) {
            numbers.addAll(List.of(power - 1, power, power + 1, power + power / 7));
            power *= 10;
        }
        for (long number : numbers) {
            assertThat(textOf(new LineBuffer(1).number(number))).isEqualTo(Long.toString(number));
        }
    }

    @Test
    void digitsHaveZerosInFront() {
        assertThat(textOf(new LineBuffer(1).digits(42, 6))).isEqualTo("000042");
        assertThat(textOf(new LineBuffer(1).digits(123_456, 6))).isEqualTo("123456");
        assertThat(textOf(new LineBuffer(1).digits(42, 5))).isEqualTo("00042");
        assertThat(textOf(new LineBuffer(1).digits(7, 1))).isEqualTo("7");
    }
}
