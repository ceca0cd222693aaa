package io.metastore.server.internal.base.auth;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The JWT signing algorithms that etcd supports, named as in RFC 7518 and 8037. "none" is never
 * accepted.
 */
enum JwtAlgorithm {
    HS256(Kind.HMAC),
    HS384(Kind.HMAC),
    HS512(Kind.HMAC),
    RS256(Kind.RSA),
    RS384(Kind.RSA),
    RS512(Kind.RSA),
    PS256(Kind.RSA),
    PS384(Kind.RSA),
    PS512(Kind.RSA),
    ES256(Kind.EC),
    ES384(Kind.EC),
    ES512(Kind.EC),
    EDDSA(Kind.ED);

    /** The type of key that an algorithm requires. */
    enum Kind {
        HMAC,
        RSA,
        EC,
        ED
    }

    private final Kind kind;

    JwtAlgorithm(Kind kind) {
        this.kind = kind;
    }

    /** The standard parameters of RSASSA-PSS; null for other algorithms. */
    @Nullable
    PSSParameterSpec pssParameters() {
        return switch (this) {
            case PS256 -> pss("SHA-256", MGF1ParameterSpec.SHA256, 32);
            case PS384 -> pss("SHA-384", MGF1ParameterSpec.SHA384, 48);
            case PS512 -> pss("SHA-512", MGF1ParameterSpec.SHA512, 64);
            case HS256, HS384, HS512, RS256, RS384, RS512, ES256, ES384, ES512, EDDSA -> null;
        };
    }

    private static PSSParameterSpec pss(String digest, MGF1ParameterSpec mask, int saltBytes) {
        return new PSSParameterSpec(digest, "MGF1", mask, saltBytes, PSSParameterSpec.TRAILER_FIELD_BC);
    }

    static Optional<JwtAlgorithm> named(String name) {
        return Arrays.stream(values())
                .filter(each -> each.jwtName().equals(name))
                .findFirst();
    }

    /** The algorithm's name in a token header. */
    String jwtName() {
        return this == EDDSA ? "EdDSA" : name();
    }

    Kind kind() {
        return kind;
    }

    /** The field size in bits of the algorithm's curve; 0 if there is no curve to choose. */
    int curveBits() {
        return switch (this) {
            case ES256 -> 256;
            case ES384 -> 384;
            case ES512 -> 521;
            case HS256, HS384, HS512, RS256, RS384, RS512, PS256, PS384, PS512, EDDSA -> 0;
        };
    }

    KeyFactory keyFactory() throws GeneralSecurityException {
        return KeyFactory.getInstance(
                switch (kind()) {
                    case RSA -> "RSA";
                    case EC -> "EC";
                    case ED -> "Ed25519";
                    case HMAC -> throw new IllegalArgumentException("a shared secret is not a PEM key");
                });
    }
}
