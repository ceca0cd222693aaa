package io.metastore.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What is not left to the JDK: numbers, and finding bytes to escape. */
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
    void isPlainUnlessAKeyWouldHaveSomethingEscaped() {
        int length = Long.BYTES * 2 + 3;
        for (char around : " !#[]~".toCharArray()) {
            for (int at = 0; at < length; at++) {
                for (int octet = 0; octet < 1 << Byte.SIZE; octet++) {
                    byte[] bytes = new byte[length];
                    Arrays.fill(bytes, (byte) around);
                    bytes[at] = (byte) octet;
                    ByteString key = ByteString.copyFrom(bytes);
                    boolean asItIs = new LineBuffer(1).key(key, length).size() == length + 2;
                    assertThat(new LineBuffer(1).raw(key).isPlain())
                            .as("%s", Arrays.toString(bytes))
                            .isEqualTo(asItIs);
                }
            }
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
