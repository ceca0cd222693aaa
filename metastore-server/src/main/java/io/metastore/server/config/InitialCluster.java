package io.metastore.server.config;

import io.metastore.server.config.value.UrlEquivalence;
import io.metastore.server.config.value.Urls;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The initial members by name ({@code --initial-cluster}). A name may have several URLs.
 *
 * @param automatic whether {@code --initial-cluster-state} is {@code auto}
 * @param membershipChecks false if the member trusts its flags as etcd does ({@code --membership-checks})
 */
public record InitialCluster(
        Map<String, List<URI>> peerUrlsByName, String token, boolean automatic, boolean membershipChecks) {

    private static final String UNIQUE_TOKEN = "embedded-";

    public InitialCluster {
        Map<String, List<URI>> copy = new LinkedHashMap<>();
        peerUrlsByName.forEach((name, urls) -> copy.put(
                name, urls.stream().sorted(Comparator.comparing(URI::toString)).toList()));
        peerUrlsByName = copy;
    }

    /** A token for one start of a single embedded member. */
    public static String uniqueToken() {
        return UNIQUE_TOKEN + UUID.randomUUID();
    }

    /** Whether the token is a {@link #uniqueToken}, so that an earlier cluster of this configuration had other IDs. */
    public boolean hasUniqueToken() {
        return token.matches(UNIQUE_TOKEN + "[0-9a-f-]{36}");
    }

    /** Parses {@code name=url,...}. */
    public static InitialCluster of(String list, String token) throws ConfigException {
        List<String> problems = new ArrayList<>();
        InitialCluster cluster = parse(list, token, problems);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return cluster;
    }

    /** Parses a member's advertised peer URLs. */
    public static List<URI> peerUrls(String list) throws ConfigException {
        List<String> problems = new ArrayList<>();
        List<URI> urls = Urls.sorted(Urls.parse("initial-advertise-peer-urls", list, problems));
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return urls;
    }

    /**
     * Returns the named member's peer URLs (etcd: server/config/config.go, VerifyJoinExisting).
     *
     * @throws ConfigException if there is no such member, or a URL occurs twice
     */
    public List<URI> requireMember(String name) throws ConfigException {
        List<URI> urls = peerUrlsByName.get(name);
        if (urls == null) {
            throw new ConfigException(
                    "couldn't find local name \"%s\" in the initial cluster configuration".formatted(name));
        }
        List<URI> all = peerUrlsByName.values().stream().flatMap(List::stream).toList();
        if (Set.copyOf(all).size() < all.size()) {
            throw new ConfigException("initial cluster %s has duplicate url".formatted(this));
        }
        return urls;
    }

    /**
     * Like {@link #requireMember}, for an initial member: its URLs must match those it advertises (etcd:
     * VerifyBootstrap).
     *
     * @throws ConfigException if they differ, or {@link #requireMember} fails
     */
    public List<URI> requireFounder(String name, List<URI> advertised) throws ConfigException {
        List<URI> urls = requireMember(name);
        if (UrlEquivalence.are(urls, advertised)) {
            return urls;
        }
        for (URI url : urls) {
            if (!advertised.contains(url)) {
                throw new ConfigException(
                        "--initial-cluster has %s=%s but missing from --initial-advertise-peer-urls=%s"
                                .formatted(name, url, texts(advertised)));
            }
        }
        List<URI> missing =
                advertised.stream().filter(url -> !urls.contains(url)).toList();
        throw new ConfigException("--initial-advertise-peer-urls has %s but missing from --initial-cluster=%s"
                .formatted(texts(missing), this));
    }

    /** Formats URLs in flag syntax. */
    static String texts(List<URI> urls) {
        return urls.stream().map(URI::toString).collect(Collectors.joining(","));
    }

    /** Returns the value in {@code --initial-cluster} syntax. */
    @Override
    public String toString() {
        return peerUrlsByName.entrySet().stream()
                .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
                .sorted()
                .collect(Collectors.joining(","));
    }

    static InitialCluster parse(String list, String token, List<String> problems) {
        Map<String, List<URI>> members = new LinkedHashMap<>();
        for (String entry : list.split(",", -1)) {
            if (entry.isBlank()) {
                continue; // As in etcd: templates emit a trailing comma.
            }
            int equals = entry.indexOf('=');
            if (equals <= 0) {
                problems.add("--initial-cluster: expected name=url, found \"%s\"; for example a=http://10.0.0.1:2380"
                        .formatted(entry));
                continue;
            }
            List<URI> urls = Urls.parse("initial-cluster", entry.substring(equals + 1), problems);
            members.computeIfAbsent(entry.substring(0, equals).trim(), name -> new ArrayList<>())
                    .addAll(urls);
        }
        return new InitialCluster(members, token, false, true);
    }

    static InitialCluster single(String name, List<URI> peerUrls, String token) {
        return new InitialCluster(Map.of(name, peerUrls), token, false, true);
    }
}
