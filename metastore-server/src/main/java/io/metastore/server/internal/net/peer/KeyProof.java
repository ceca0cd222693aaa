package io.metastore.server.internal.net.peer;

import org.jspecify.annotations.Nullable;

/**
 * The part of a handshake that belongs to the {@link KeyExchange}.
 *
 * @param signature of the IDs and the caller's URLs, by the caller's key
 * @param challenge a value that only the dialed server learns. It returns that value to show who it is
 * @param echo the recipient's challenge to the caller, or empty
 * @param offer the caller's key, if the recipient may need it
 */
public record KeyProof(
        String signature,
        String challenge,
        String echo,
        @Nullable ClusterKey offer) {

    String encode() {
        return String.join(",", signature, challenge, echo, offer == null ? "" : offer.encode());
    }

    /** Reverses {@link #encode}, or throws {@link IllegalArgumentException}. */
    static KeyProof decode(String text) {
        String[] fields = text.split(",", -1);
        if (fields.length < 4 || !fields[1].matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException("malformed proof of the cluster key");
        }
        return new KeyProof(fields[0], fields[1], fields[2], fields[3].isEmpty() ? null : ClusterKey.decode(fields[3]));
    }

    @Override
    public String toString() {
        return "a proof of the cluster key";
    }
}
