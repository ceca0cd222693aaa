package io.metastore.server.internal.base.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.auth.Caller;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
class PssSaltTest {
    @ParameterizedTest
    @CsvSource({"PS256, SHA-256, 1025, 94", "PS384, SHA-384, 1024, 78", "PS512, SHA-512, 2048, 190"})
    void verifiesAnySaltLength(JwtAlgorithm algorithm, String digest, int keyBits, int maxSalt) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(keyBits);
        KeyPair keys = generator.generateKeyPair();
        String header = encode(("{\"alg\":\"" + algorithm + "\"}").getBytes(UTF_8)) + ".";
        String signed = header + encode("{\"username\":\"u\",\"revision\":3}".getBytes(UTF_8));
        String other = header + encode("{\"username\":\"v\",\"revision\":3}".getBytes(UTF_8));
        Tokens tokens = new JwtTokens(algorithm, null, keys.getPublic(), Duration.ZERO, InstantSource.system());
        for (int salt : new int[] {0, 20, 32, maxSalt}) {
            Signature signer = Signature.getInstance("RSASSA-PSS");
            signer.setParameter(new PSSParameterSpec(digest, "MGF1", new MGF1ParameterSpec(digest), salt, 1));
            signer.initSign(keys.getPrivate());
            signer.update(signed.getBytes(UTF_8));
            byte[] signature = signer.sign();

            assertThat(tokens.callerOf(signed + "." + encode(signature), null)).isEqualTo(new Caller("u", 3));
            assertThat(tokens.callerOf(other + "." + encode(signature), null)).isNull();
            signature[signature.length - 1] ^= 1;
            assertThat(tokens.callerOf(signed + "." + encode(signature), null)).isNull();
        }
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
