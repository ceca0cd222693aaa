package io.metastore.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.hash.Hashing;
import java.io.File;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The secrets that a member shares with its peers. It has several only during a rotation. Immutable. */
public record PeerSecrets(Set<String> values) {
    /** Anyone can fetch a certificate and test guesses against it, so a password is not enough. */
    private static final int MIN_LENGTH = 32;

    private static final int MAX_SECRETS = 16;

    private static final CharMatcher VISIBLE_ASCII = CharMatcher.inRange('!', '~');

    private static final CharMatcher PATH_CHARACTERS = CharMatcher.anyOf("/\\.");

    private static final Pattern COMMENT = Pattern.compile("(?:^|\\s)#");

    /** As shells, Spring and Kubernetes write it. A generated password may contain a dollar sign and a brace by chance. */
    private static final Pattern PLACEHOLDER =
            Pattern.compile("[\"']?\\$(?:\\{.*}|\\(.*\\)|[A-Z0-9_]+)[\"']?|.*\\$\\{[\\w.-]+(?::[^}]*)?}.*");

    /** A path whose file need not exist here. Random base64 has capital letters. */
    private static final Pattern PATH = Pattern.compile("(?:~|\\.{0,2})/[a-z0-9._/-]+|(?:file|classpath):.+");

    private static final String REMEDY = "; create one with: openssl rand -hex 32";

    private static final String ONE_PER_LINE =
            ". Each line is a secret of its own, so join one that is wrapped, as by openssl rand -base64 64";

    public PeerSecrets {
        values = Set.copyOf(values);
    }

    /**
     * Reads one secret from each line. A {@code #} at the start of a line or after white space begins a comment.
     *
     * @throws IllegalArgumentException with a message that quotes no secret
     */
    public static PeerSecrets parse(String text) {
        return validIn(text, problem -> {
            throw new IllegalArgumentException(problem);
        });
    }

    /** Like {@link #parse}, but reports and skips invalid lines. The result can be empty. */
    public static PeerSecrets validIn(String text, Consumer<String> problems) {
        Set<String> values = new HashSet<>();
        List<String> lines =
                text.lines().map(line -> COMMENT.split(line, 2)[0].strip()).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isEmpty()) {
                continue;
            }
            String flaw = flawOf(line, !values.isEmpty());
            if (flaw != null) {
                problems.accept("the peer secret in line " + (i + 1) + " " + flaw + REMEDY);
            } else if (values.size() == MAX_SECRETS) {
                problems.accept("there are more than " + MAX_SECRETS + " peer secrets, one per line");
            } else {
                values.add(line);
            }
        }
        if (lines.stream().allMatch(String::isEmpty)) {
            problems.accept("the peer secret is empty, or commented out with #" + REMEDY);
        }
        return new PeerSecrets(values);
    }

    /** Returns why anyone could guess the line, as for a sentence or a PEM header; null if it is a secret. */
    private static @Nullable String flawOf(String line, boolean followsSecret) {
        if (!VISIBLE_ASCII.matchesAllOf(line)) {
            return "has a space or a character outside ASCII, or is not saved as UTF-8";
        }
        if (PLACEHOLDER.matcher(line).matches()) {
            return "is a variable that was not expanded";
        }
        // Base64 has slashes too, so a slash alone does not make a path.
        if (PATH.matcher(line).matches() || (PATH_CHARACTERS.matchesAnyOf(line) && new File(line).isFile())) {
            return "is the path of a file, instead of its content";
        }
        if (line.length() < MIN_LENGTH) {
            return "is too short: it needs at least " + MIN_LENGTH + " random characters"
                    + (followsSecret ? ONE_PER_LINE : "");
        }
        return line.chars().distinct().count() == 1 ? "repeats one character" : null;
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
