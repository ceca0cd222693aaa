package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.Metadata;
import io.metastore.server.config.value.HostPort;
import io.metastore.server.internal.net.peer.TimelineClaim.Digests;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The handshake metadata of a peer stream.
 *
 * @param fromUrls the caller's advertised URLs
 * @param toHasServed whether the caller knows that the recipient has served before
 * @param timeline the caller's; null below feature level 4
 * @param appliedIndex the last log entry that the caller's member list includes
 * @param toUrl the URL that the caller has dialed; null from an old build
 * @param toUrlListedAt the log index as of which the caller's stored peer URLs have that one for the recipient; 0 if they do not
 * @param proof null before {@link KeyExchange#sign}, and from an old build
 */
public record PeerHeaders(
        long clusterId,
        long from,
        long to,
        List<URI> fromUrls,
        boolean toHasServed,
        @Nullable TimelineClaim timeline,
        long appliedIndex,
        @Nullable URI toUrl,
        long toUrlListedAt,
        @Nullable KeyProof proof) {
    private static final Metadata.Key<String> CLUSTER = key("metastore-cluster-id");
    private static final Metadata.Key<String> FROM = key("metastore-from");
    private static final Metadata.Key<String> TO = key("metastore-to");
    private static final Metadata.Key<String> FROM_URLS = key("metastore-from-urls");
    private static final Metadata.Key<String> TO_HAS_SERVED = key("metastore-to-has-served");
    private static final Metadata.Key<String> TIMELINE = key("metastore-history");
    private static final Metadata.Key<String> DIGEST = key("metastore-restored-digest");
    private static final Metadata.Key<String> KEPT_DIGEST = key("metastore-restored-kept-digest");
    private static final Metadata.Key<String> APPLIED_INDEX = key("metastore-applied-index");
    private static final Metadata.Key<String> TO_URL = key("metastore-to-url");
    private static final Metadata.Key<String> TO_URL_LISTED_AT = key("metastore-to-url-listed-at");
    /** Its presence in a gRPC response says the same as {@link Frame#CHECKS_KEY}. */
    static final Metadata.Key<String> KEY_PROOF = key("metastore-key-proof");

    static final int MAX_URLS = 16;

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    public PeerHeaders {
        fromUrls = List.copyOf(fromUrls);
    }

    PeerHeaders with(KeyProof added) {
        return new PeerHeaders(
                clusterId, from, to, fromUrls, toHasServed, timeline, appliedIndex, toUrl, toUrlListedAt, added);
    }

    /** Whether the caller says that it has dialed one of these URLs. */
    public boolean hasDialed(List<URI> urls) {
        return toUrl != null && HostPort.of(toUrl).isPresent() && PeerUrls.overlap(List.of(toUrl), urls);
    }

    Metadata toMetadata() {
        Metadata metadata = new Metadata();
        metadata.put(CLUSTER, Long.toHexString(clusterId));
        metadata.put(FROM, Long.toHexString(from));
        metadata.put(TO, Long.toHexString(to));
        metadata.put(
                FROM_URLS,
                String.join(",", fromUrls.stream().map(URI::toASCIIString).toList()));
        if (toHasServed) {
            metadata.put(TO_HAS_SERVED, "true");
        }
        if (timeline != null) {
            metadata.put(TIMELINE, timeline.encode());
            metadata.put(DIGEST, Long.toString(timeline.digests().whole()));
            metadata.put(KEPT_DIGEST, Long.toString(timeline.digests().kept()));
        }
        metadata.put(APPLIED_INDEX, Long.toString(appliedIndex));
        if (toUrl != null) {
            metadata.put(TO_URL, toUrl.toASCIIString());
        }
        if (toUrlListedAt != 0) {
            metadata.put(TO_URL_LISTED_AT, Long.toString(toUrlListedAt));
        }
        if (proof != null) {
            metadata.put(KEY_PROOF, proof.encode());
        }
        return metadata;
    }

    /** Encodes the metadata as lines of {@code name=value}. */
    byte[] toBytes() {
        Metadata metadata = toMetadata();
        return metadata.keys().stream()
                .map(name -> name + "=" + metadata.get(key(name)))
                .collect(Collectors.joining("\n"))
                .getBytes(US_ASCII);
    }

    /** Null if anything is missing or malformed. Unknown names are ignored. */
    static @Nullable PeerHeaders read(byte[] bytes) {
        Metadata metadata = new Metadata();
        for (String line : new String(bytes, US_ASCII).split("\n", -1)) {
            for (Metadata.Key<String> key : List.of(
                    CLUSTER,
                    FROM,
                    TO,
                    FROM_URLS,
                    TO_HAS_SERVED,
                    TIMELINE,
                    DIGEST,
                    KEPT_DIGEST,
                    APPLIED_INDEX,
                    TO_URL,
                    TO_URL_LISTED_AT,
                    KEY_PROOF)) {
                if (line.startsWith(key.name() + "=")) {
                    metadata.put(key, line.substring(key.name().length() + 1));
                }
            }
        }
        return read(metadata);
    }

    /** Null if anything is missing or malformed. */
    static @Nullable PeerHeaders read(Metadata metadata) {
        String cluster = metadata.get(CLUSTER);
        String from = metadata.get(FROM);
        String to = metadata.get(TO);
        String urls = metadata.get(FROM_URLS);
        if (cluster == null || from == null || to == null || urls == null) {
            return null;
        }
        try {
            List<URI> parsed = new ArrayList<>();
            for (String url : urls.split(",", MAX_URLS + 1)) {
                URI uri = new URI(url);
                if (HostPort.of(uri).isEmpty() || parsed.size() == MAX_URLS) {
                    return null;
                }
                parsed.add(uri);
            }
            String timeline = metadata.get(TIMELINE);
            Digests digests = new Digests(number(metadata, DIGEST), number(metadata, KEPT_DIGEST));
            String toUrl = metadata.get(TO_URL);
            String proof = metadata.get(KEY_PROOF);
            return new PeerHeaders(
                    Long.parseUnsignedLong(cluster, 16),
                    Long.parseUnsignedLong(from, 16),
                    Long.parseUnsignedLong(to, 16),
                    parsed,
                    metadata.containsKey(TO_HAS_SERVED),
                    timeline == null ? null : TimelineClaim.decode(timeline).withDigests(digests),
                    number(metadata, APPLIED_INDEX),
                    toUrl == null ? null : new URI(toUrl),
                    number(metadata, TO_URL_LISTED_AT),
                    proof == null ? null : KeyProof.decode(proof));
        } catch (IllegalArgumentException | URISyntaxException malformed) {
            return null;
        }
    }

    private static long number(Metadata metadata, Metadata.Key<String> key) {
        String value = metadata.get(key);
        return value == null ? 0 : Long.parseLong(value);
    }
}
