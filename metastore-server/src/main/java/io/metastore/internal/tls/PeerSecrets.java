package io.metastore.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.hash.Hashing;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The secrets that a member shares with its peers. It has several only during a rotation. Immutable. */
public record PeerSecrets(Set<String> values) {
    /** Anyone can fetch a certificate and test guesses against it, so a password is not enough. */
    private static final int MIN_LENGTH = 32;

    private static final int MAX_SECRETS = 16;

    private static final CharMatcher VISIBLE_ASCII = CharMatcher.inRange('!', '~');

    private static final String REMEDY = "; create one with: openssl rand -hex 32";

    private static final String ONE_PER_LINE =
            ". Each line is a secret of its own, so join one that is wrapped, as by openssl rand -base64 64";

    public PeerSecrets {
        values = Set.copyOf(values);
    }

    /**
     * Reads one secret from each line that is not blank and does not start with {@code #}.
     *
     * @throws IllegalArgumentException with a message that quotes no secret
     */
    public static PeerSecrets parse(String text) {
        return validIn(text, problem -> {
            throw new IllegalArgumentException(problem);
        });
    }

    /** Like {@link #parse}, but reports and skips invalid lines. The result can be empty, and then admits nobody. */
    public static PeerSecrets validIn(String text, Consumer<String> problems) {
        Set<String> values = new HashSet<>();
        List<String> lines = text.lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            String name = "the peer secret in line " + (i + 1);
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            // A sentence or a PEM header would otherwise become a secret that anyone can guess.
            if (!VISIBLE_ASCII.matchesAllOf(line)) {
                problems.accept(name + " has a space or a character outside ASCII, or is not saved as UTF-8" + REMEDY);
            } else if (line.length() < MIN_LENGTH) {
                problems.accept(name + " is too short: it needs at least " + MIN_LENGTH + " random characters"
                        + (values.isEmpty() ? "" : ONE_PER_LINE) + REMEDY);
            } else if (values.size() == MAX_SECRETS) {
                problems.accept("there are more than " + MAX_SECRETS + " peer secrets, one per line");
            } else {
                values.add(line);
            }
        }
        if (values.isEmpty()) {
            problems.accept("the peer secret is empty, or commented out with #" + REMEDY);
        }
        return new PeerSecrets(values);
    }

    /** Returns the first 8 hex digits of each secret's SHA-256, sorted. An operator can compare them between members. */
    public List<String> fingerprints() {
        return values.stream()
                .map(secret ->
                        Hashing.sha256().hashString(secret, UTF_8).toString().substring(0, 8))
                .sorted()
                .toList();
    }

    /** Returns one tag per secret, each of which binds the key to that secret. */
    public List<String> tagsOf(PublicKey key) {
        return values.stream().map(secret -> tag(secret, key)).toList();
    }

    /** Returns the secrets that have made one of these tags for the key. */
    public Set<String> provenBy(List<String> tags, PublicKey key) {
        return values.stream()
                .filter(secret -> {
                    byte[] expected = tag(secret, key).getBytes(UTF_8);
                    return tags.stream().anyMatch(tag -> MessageDigest.isEqual(expected, tag.getBytes(UTF_8)));
                })
                .collect(Collectors.toSet());
    }

    private static String tag(String secret, PublicKey key) {
        return Hashing.hmacSha256(secret.getBytes(UTF_8))
                .newHasher()
                .putString("metastore peer certificate", UTF_8)
                .putBytes(key.getEncoded())
                .hash()
                .toString();
    }

    @Override
    public String toString() {
        return values.size() + " peer secrets";
    }
}
