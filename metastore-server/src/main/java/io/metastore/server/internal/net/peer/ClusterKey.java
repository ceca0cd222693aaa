package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * The random key by which the members of a cluster recognize each other.
 *
 * @param createdMillis the time of its creation, by its creator's clock
 * @param hex 256 bits
 */
public record ClusterKey(long createdMillis, String hex) {
    private static final int BYTES = 32;
    private static final Pattern TEXT = Pattern.compile("[0-9]{1,18}-[0-9a-f]{64}");

    /** Creates a key. */
    public static ClusterKey random(long nowMillis) {
        byte[] bytes = new byte[BYTES];
        new SecureRandom().nextBytes(bytes);
        return new ClusterKey(nowMillis, HexFormat.of().formatHex(bytes));
    }

    /** Reverses {@link #encode}, or throws {@link IllegalArgumentException}. */
    public static ClusterKey decode(String text) {
        if (!TEXT.matcher(text).matches()) {
            throw new IllegalArgumentException("malformed cluster key");
        }
        int dash = text.indexOf('-');
        return new ClusterKey(Long.parseLong(text.substring(0, dash)), text.substring(dash + 1));
    }

    /** The form for the handshake and the data directory. */
    public String encode() {
        return createdMillis + "-" + hex;
    }

    /** A total order, so that any two members choose the same of their keys. */
    boolean isOlderThan(ClusterKey other) {
        return createdMillis == other.createdMillis
                ? hex.compareTo(other.hex) < 0
                : createdMillis < other.createdMillis;
    }

    /** Returns the HMAC-SHA256 of the message. */
    String sign(String message) {
        return Hashing.hmacSha256(hex.getBytes(UTF_8))
                .hashString(message, UTF_8)
                .toString();
    }

    /** Compares in constant time. */
    boolean hasSigned(String message, String signature) {
        return MessageDigest.isEqual(sign(message).getBytes(UTF_8), signature.getBytes(UTF_8));
    }

    @Override
    public String toString() {
        return "the cluster key of " + createdMillis;
    }
}
