package io.metastore.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.MethodSource;

/** Every certificate, revocation list and key must be read or rejected, with memory in proportion to its size. */
class PemFuzzTest {
    private static final byte[] NESTED = HexFormat.of().parseHex("3080".repeat(15_000) + "0000".repeat(15_000));

    static Stream<byte[]> seeds() {
        return Stream.of(
                NESTED,
                HexFormat.of().parseHex("30847ffffff0020100"),
                HexFormat.of().parseHex("3082ea60" + "3000".repeat(30_000)));
    }

    @MethodSource("seeds")
    @FuzzTest
    void der(byte[] der) throws Exception {
        for (Callable<?> parser : parsers(der)) {
            readOrRefuse(parser); // loads the classes
            long before = allocatedBytes();
            readOrRefuse(parser);
            assertThat(allocatedBytes() - before).isLessThan((1 << 20) + 200L * der.length);
        }
    }

    private static void readOrRefuse(Callable<?> parser) throws Exception {
        try {
            parser.call();
        } catch (GeneralSecurityException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
    }

    @Test
    void refusalNamesTheLimit() throws Exception {
        for (Callable<?> parser : parsers(NESTED)) {
            assertThatThrownBy(parser::call).hasMessage("ASN.1 exceeds 32 levels of nesting");
        }
        assertThatThrownBy(() -> Pem.privateKey(pem("PRIVATE KEY", new byte[65_537]), KeyFactory.getInstance("RSA"), 0))
                .hasMessage("the key exceeds 65536 bytes");
        assertThatThrownBy(() -> Pem.revocationLists(new byte[(int) Pem.MAX_CRL_BYTES + 1]))
                .hasMessageContaining("the revocation list exceeds");
    }

    @Test
    void onlyNestingCountsAsDepth() {
        assertThat(DerNesting.isTooDeep(HexFormat.of().parseHex(("3080".repeat(32) + "0000".repeat(32)).repeat(3))))
                .isFalse();
        assertThat(DerNesting.isTooDeep(HexFormat.of().parseHex("3080".repeat(33))))
                .isTrue();
        assertThat(DerNesting.isTooDeep(HexFormat.of().parseHex("0464" + "3080".repeat(50))))
                .isFalse();
    }

    private static List<Callable<?>> parsers(byte[] der) throws GeneralSecurityException {
        KeyFactory rsa = KeyFactory.getInstance("RSA");
        return List.of(
                () -> Pem.certificates(der),
                () -> Pem.certificates(pem("CERTIFICATE", der)),
                () -> Pem.revocationLists(pem("X509 CRL", der)),
                () -> Pem.privateKey(pem("PRIVATE KEY", der), rsa, 0),
                () -> Pem.publicKey(pem("PUBLIC KEY", der), rsa),
                () -> Pem.publicKey(pem("CERTIFICATE", der), rsa));
    }

    private static byte[] pem(String label, byte[] der) {
        return ("-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(der) + "\n-----END " + label
                        + "-----\n")
                .getBytes(UTF_8);
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
