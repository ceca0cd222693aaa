package io.metastore.server.internal.base.auth;

import io.metastore.api.EtcdError;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.PSSParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jose4j.base64url.Base64Url;
import org.jose4j.jca.ProviderContext;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwx.HeaderParameterNames;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * Signed tokens that name their user, so that no member has to store them (etcd:
 * server/auth/jwt.go). The algorithm is the configured one, whatever a token's header says.
 * <p>A token carries the auth revision at which it was issued, and is rejected as stale after any
 * change of users or roles.
 *
 * <p>jose4j signs with the JDK's providers. nimbus-jose-jwt does not fit: it rejects shared secrets shorter than the
 * hash, which etcd accepts, and needs Tink for EdDSA.
 */
public final class JwtTokens implements Tokens {
    /** Verified tokens are cached, because checking a signature takes longer than serving a request. */
    private static final int MAX_VERIFIED = 1_000;

    private final JwtAlgorithm algorithm;
    private final @Nullable Key signer;
    private final Key verifier;
    private final Duration ttl;
    private final InstantSource clock;

    private final Map<String, Claims> verified = new ConcurrentHashMap<>();

    /** The claims of a token with a valid signature. */
    private record Claims(Caller caller, double expires, double notBefore) {
        boolean holdAt(double now) {
            return now < expires && now >= notBefore;
        }
    }

    /** @param signer null on a member that verifies tokens but issues none */
    JwtTokens(JwtAlgorithm algorithm, @Nullable Key signer, Key verifier, Duration ttl, InstantSource clock) {
        this.algorithm = algorithm;
        this.signer = signer;
        this.verifier = verifier;
        this.ttl = ttl;
        this.clock = clock;
    }

    @Override
    public boolean needAgreement() {
        return false;
    }

    @Override
    public String issue(String user, long authRevision) {
        if (signer == null) {
            throw EtcdError.VERIFY_ONLY_KEY.exception();
        }
        JwtClaims claims = new JwtClaims();
        claims.setClaim("exp", clock.instant().plus(ttl).getEpochSecond());
        claims.setClaim("revision", authRevision);
        claims.setClaim("username", user);
        JsonWebSignature token = withKey(signer);
        token.setAlgorithmHeaderValue(algorithm.jwtName());
        token.setHeader(HeaderParameterNames.TYPE, "JWT");
        token.setPayload(claims.toJson());
        try {
            return token.getCompactSerialization();
        } catch (JoseException unusable) {
            throw new IllegalStateException("cannot sign a token", unusable);
        }
    }

    private JsonWebSignature withKey(Key key) {
        JsonWebSignature token = new JsonWebSignature();
        token.setAlgorithmConstraints(new AlgorithmConstraints(ConstraintType.PERMIT, algorithm.jwtName()));
        token.setKey(key);
        token.setDoKeyValidation(false); // etcd accepts short secrets and small RSA keys
        return token;
    }

    @Override
    public @Nullable Caller callerOf(String token, AuthState auth) {
        Claims claims = verified.get(token);
        if (claims == null) {
            claims = verify(token);
            if (claims == null) {
                return null;
            }
            if (verified.size() >= MAX_VERIFIED) {
                verified.clear();
            }
            verified.put(token, claims);
        }
        return claims.holdAt(secondsOf(clock.instant())) ? claims.caller() : null;
    }

    private @Nullable Claims verify(String text) {
        JsonWebSignature token = withKey(verifier);
        try {
            token.setCompactSerialization(text);
            PSSParameterSpec pss = algorithm.pssParameters();
            if (pss != null) {
                byte[] signature = Base64Url.decode(token.getEncodedSignature());
                ProviderContext context = new ProviderContext();
                context.getSuppliedKeyProviderContext()
                        .setSignatureAlgorithmOverride(new ProviderContext.SignatureAlgorithmOverride(
                                "RSASSA-PSS", PssSalt.detect(pss, signature, (RSAPublicKey) verifier)));
                token.setProviderContext(context);
            }
            return token.verifySignature()
                    ? claimsOf(JwtClaims.parse(token.getUnverifiedPayload()).getClaimsMap())
                    : null;
        } catch (JoseException | InvalidJwtException | GeneralSecurityException | RuntimeException malformed) {
            return null; // jose4j reports some malformed headers and signatures with unchecked exceptions
        }
    }

    private static @Nullable Claims claimsOf(Map<String, Object> claims) {
        return claims.getOrDefault("exp", Double.POSITIVE_INFINITY) instanceof Number expires
                        && claims.getOrDefault("nbf", Double.NEGATIVE_INFINITY) instanceof Number notBefore
                        && claims.get("username") instanceof String user
                        && claims.get("revision") instanceof Number revision
                ? new Claims(new Caller(user, revision.longValue()), expires.doubleValue(), notBefore.doubleValue())
                : null;
    }

    private static double secondsOf(Instant instant) {
        return instant.getEpochSecond() + instant.getNano() / 1e9;
    }
}
