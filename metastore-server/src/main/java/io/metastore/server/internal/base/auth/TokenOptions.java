package io.metastore.server.internal.base.auth;

import io.metastore.api.EtcdError;
import io.metastore.internal.tls.CredentialFiles;
import io.metastore.internal.tls.Pem;
import io.metastore.server.config.value.AuthConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECKey;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jose4j.keys.HmacKey;
import org.jspecify.annotations.Nullable;

/**
 * Creates the token provider that {@code --auth-token} specifies (etcd: server/auth/options.go).
 */
public final class TokenOptions {
    private static final Duration DEFAULT_JWT_TTL = Duration.ofMinutes(5);
    private static final Set<String> KNOWN = Set.of("sign-method", "pub-key", "priv-key", "ttl");

    private final Function<String, Duration> duration;

    /**
     * @param duration parses a command-line duration; throws IllegalArgumentException if it is
     * invalid
     */
    public TokenOptions(Function<String, Duration> duration) {
        this.duration = duration;
    }

    /**
     * The token options are invalid, so the server cannot start.
     */
    public static final class InvalidOptionsException extends Exception {
        private static final long serialVersionUID = 1;

        InvalidOptionsException(EtcdError error, String detail, @Nullable Throwable cause) {
            super(error.text() + ": " + detail, cause);
        }
    }

    /** Valid options, whose key files have not been read yet. */
    public interface Parsed {
        Tokens load(LongSupplier nanoTime, InstantSource clock) throws InvalidOptionsException;
    }

    public Tokens tokens(AuthConfig config, LongSupplier nanoTime, InstantSource clock) throws InvalidOptionsException {
        return parse(config).load(nanoTime, clock);
    }

    public Parsed parse(AuthConfig config) throws InvalidOptionsException {
        List<String> words = List.of(config.token().split(",", -1));
        Map<String, String> options = options(words.subList(1, words.size()));
        return switch (words.get(0)) {
            case "simple" -> (nanoTime, _) -> new SimpleTokens(config.tokenTtl(), nanoTime);
            case "jwt" -> jwt(options);
            case "" -> (_, _) -> new NoTokens();
            default -> throw invalid("unknown token type: " + words.get(0));
        };
    }

    private static Map<String, String> options(List<String> words) throws InvalidOptionsException {
        Map<String, String> options = new TreeMap<>();
        for (String word : words) {
            String[] pair = word.split("=", -1);
            if (pair.length != 2) {
                throw invalid("expected name=value, found " + word);
            }
            if (options.put(pair[0], pair[1]) != null) {
                throw invalid(pair[0] + " is given twice");
            }
        }
        return options;
    }

    private static InvalidOptionsException invalid(String detail) {
        return new InvalidOptionsException(EtcdError.INVALID_AUTH_OPTIONS, detail, null);
    }

    private Parsed jwt(Map<String, String> options) throws InvalidOptionsException {
        for (String name : options.keySet()) {
            if (!KNOWN.contains(name)) {
                throw invalid("unknown JWT option " + name);
            }
        }
        String method = options.getOrDefault("sign-method", "");
        JwtAlgorithm algorithm = JwtAlgorithm.named(method)
                .orElseThrow(() ->
                        new InvalidOptionsException(EtcdError.INVALID_AUTH_OPTIONS, "sign-method=" + method, null));
        Duration ttl = ttl(options.getOrDefault("ttl", ""));
        String privateFile = options.getOrDefault("priv-key", "");
        String publicFile = options.getOrDefault("pub-key", "");
        boolean hmac = algorithm.kind() == JwtAlgorithm.Kind.HMAC;
        if (privateFile.isEmpty() && (hmac || publicFile.isEmpty())) {
            throw new InvalidOptionsException(
                    EtcdError.MISSING_KEY_DATA, hmac ? "priv-key" : "priv-key or pub-key", null);
        }
        return (_, clock) -> load(algorithm, privateFile, publicFile, ttl, clock);
    }

    private static JwtTokens load(
            JwtAlgorithm algorithm, String privateFile, String publicFile, Duration ttl, InstantSource clock)
            throws InvalidOptionsException {
        byte[] privatePem = file(privateFile);
        if (!privateFile.isEmpty()) {
            SecretFiles.warnIfShared(Path.of(privateFile));
        }
        byte[] publicPem = file(publicFile);
        try {
            return algorithm.kind() == JwtAlgorithm.Kind.HMAC
                    ? withSecret(algorithm, privatePem, ttl, clock)
                    : withKeys(algorithm, privatePem, publicPem, ttl, clock);
        } catch (GeneralSecurityException | IllegalArgumentException unusable) {
            throw new InvalidOptionsException(EtcdError.INVALID_AUTH_OPTIONS, "unusable key", unusable);
        }
    }

    private Duration ttl(String text) throws InvalidOptionsException {
        if (text.isEmpty()) {
            return DEFAULT_JWT_TTL;
        }
        try {
            return duration.apply(text);
        } catch (IllegalArgumentException malformed) {
            throw new InvalidOptionsException(EtcdError.INVALID_AUTH_OPTIONS, "ttl=" + text, malformed);
        }
    }

    private static byte[] file(String path) throws InvalidOptionsException {
        try {
            return path.isEmpty() ? new byte[0] : CredentialFiles.read(Path.of(path));
        } catch (IOException unreadable) {
            throw new InvalidOptionsException(EtcdError.INVALID_AUTH_OPTIONS, "cannot read " + path, unreadable);
        }
    }

    /** Uses the raw bytes of the private key file as the secret. */
    private static JwtTokens withSecret(JwtAlgorithm algorithm, byte[] secret, Duration ttl, InstantSource clock)
            throws InvalidOptionsException {
        if (secret.length == 0) {
            throw new InvalidOptionsException(EtcdError.MISSING_KEY_DATA, "priv-key", null);
        }
        Key key = new HmacKey(secret);
        return new JwtTokens(algorithm, key, key, ttl, clock);
    }

    private static JwtTokens withKeys(
            JwtAlgorithm algorithm, byte[] privatePem, byte[] publicPem, Duration ttl, InstantSource clock)
            throws InvalidOptionsException, GeneralSecurityException {
        PublicKey given = publicPem.length == 0 ? null : Pem.publicKey(publicPem, algorithm.keyFactory());
        if (privatePem.length == 0) {
            if (given == null) {
                throw new InvalidOptionsException(EtcdError.MISSING_KEY_DATA, "priv-key or pub-key", null);
            }
            requireCurve(algorithm, given);
            return new JwtTokens(algorithm, null, given, ttl, clock);
        }
        PrivateKey signer = Pem.privateKey(privatePem, algorithm.keyFactory(), algorithm.curveBits());
        requireCurve(algorithm, signer);
        PublicKey verifier = Pem.publicOf(signer, algorithm.keyFactory());
        if (given != null && !given.equals(verifier)) {
            throw new InvalidOptionsException(EtcdError.KEY_MISMATCH, "priv-key and pub-key", null);
        }
        return new JwtTokens(algorithm, signer, verifier, ttl, clock);
    }

    private static void requireCurve(JwtAlgorithm algorithm, Key key) throws InvalidOptionsException {
        if (key instanceof ECKey curve
                && curve.getParams().getCurve().getField().getFieldSize() != algorithm.curveBits()) {
            throw invalid("the key does not use the curve of " + algorithm.jwtName());
        }
    }
}
