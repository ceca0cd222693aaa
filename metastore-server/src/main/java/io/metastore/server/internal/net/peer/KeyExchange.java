package io.metastore.server.internal.net.peer;

import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Proves the {@link ClusterKey} in handshakes, and brings two members that have different keys to the older one.
 *
 * <p>A member without a stored key starts with one of its own. Suppose that m2 is new, and dials m1:
 *
 * <ol>
 *   <li>m1 refuses the signature, and remembers m2's challenge.
 *   <li>m1 dials the URL that its member list has for m2, and sends its key with that challenge. A stranger that has posed as m2
 *       therefore gets nothing.
 *   <li>m2 has sent the challenge only to m1's URL, so the key is m1's. It is older, so m2 takes it.
 * </ol>
 *
 * <p>From then on the two recognize each other at any URL, and so do members that have not yet heard of each other. The key never enters
 * the Raft log or the state, so no snapshot or backup has it.
 *
 * <p>It does no I/O, so that a simulation can run it. Thread-safe.
 */
public final class KeyExchange {

    /** The result of a caller's proof. */
    public enum Verdict {
        PROVEN,
        /** The caller has brought an older key, which is now this member's too. */
        ADOPTED,
        /** One of the first refusals of a listed member, which start an exchange. */
        EXCHANGING,
        REFUSED
    }

    /** An exchange takes one refusal, unless the caller dials again before this member has reached it. */
    private static final int USUAL_REFUSALS = 8;

    private record Request(String challenge, long refusals) {}

    private final ClusterKey challenges = ClusterKey.random(0);
    private final Consumer<ClusterKey> store;

    // Guarded by this.
    private ClusterKey key;
    private @Nullable ClusterKey stored;

    /** The latest challenge of each listed member that has not proved the key. */
    private final Map<Long, Request> waiting = new HashMap<>();

    /** @param store receives a key when a peer first turns out to share it, or at {@link #store()} */
    public KeyExchange(ClusterKey key, Consumer<ClusterKey> store) {
        this.key = key;
        this.store = store;
    }

    /**
     * Adds this member's proof to a handshake.
     *
     * @param listed whether the member list has the dialed URL for the recipient
     * @param tls whether the connection has TLS. The recipient may then accept any key, so no second handshake would follow
     */
    public synchronized PeerHeaders sign(PeerHeaders headers, boolean listed, boolean tls) {
        Request request = listed ? waiting.get(headers.to()) : null;
        String echo = request == null ? "" : request.challenge;
        boolean offers = listed && (tls || !echo.isEmpty());
        return headers.with(new KeyProof(
                key.sign(statementOf(headers)),
                challenges.sign(Long.toHexString(headers.to())),
                echo,
                offers ? key : null));
    }

    /**
     * Checks the proof of a caller that has passed the {@link Handshake}.
     *
     * @param listed whether the member list has the caller's ID
     * @param verified whether TLS has authenticated the caller
     */
    public synchronized Verdict check(PeerHeaders caller, boolean listed, boolean verified) {
        KeyProof proof = caller.proof();
        if (proof == null) {
            return Verdict.REFUSED;
        }
        ClusterKey offer = proof.offer();
        boolean adopts = offer != null
                && offer.isOlderThan(key)
                && (verified || challenges.hasSigned(Long.toHexString(caller.from()), proof.echo()));
        ClusterKey expected = adopts && offer != null ? offer : key;
        if (!expected.hasSigned(statementOf(caller), proof.signature())) {
            if (!listed) {
                return Verdict.REFUSED;
            }
            Request request = waiting.merge(
                    caller.from(),
                    new Request(proof.challenge(), 1),
                    (last, next) -> new Request(next.challenge, last.refusals + 1));
            return request.refusals <= USUAL_REFUSALS ? Verdict.EXCHANGING : Verdict.REFUSED;
        }
        key = expected;
        waiting.remove(caller.from());
        store();
        return adopts ? Verdict.ADOPTED : Verdict.PROVEN;
    }

    /** Stores the key even if no peer shares it yet, so that an operator can copy it to a member that cannot receive it. */
    public synchronized void store() {
        if (!key.equals(stored)) {
            store.accept(key);
            stored = key;
        }
    }

    private static String statementOf(PeerHeaders headers) {
        return headers.clusterId() + " " + headers.from() + " " + headers.to() + " "
                + headers.fromUrls().stream().map(URI::toASCIIString).toList();
    }
}
