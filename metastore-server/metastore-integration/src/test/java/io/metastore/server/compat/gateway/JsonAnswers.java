package io.metastore.server.compat.gateway;

import io.metastore.server.internal.services.http.RawHttp;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Normalizes gateway responses for comparison by masking IDs, terms and other server-specific values. */
final class JsonAnswers {
    private static final List<String> HEADERS = List.of(
            "content-type",
            "grpc-metadata-content-type",
            "www-authenticate",
            "location",
            "access-control-allow-origin",
            "access-control-allow-methods",
            "access-control-allow-headers",
            "x-content-type-options");

    /** Depending on the build, etcd's library adds spaces after commas and non-breaking spaces in some messages. */
    private static final Pattern OUTSIDE_TEXT = Pattern.compile("(\"(?:[^\"\\\\]|\\\\.)*\")|\\s+");

    private static final Pattern OWN = Pattern.compile(
            "\"(cluster_id|member_id|memberID|raft_term|raftTerm|raftIndex|raftAppliedIndex|leader|dbSize|dbSizeInUse)\":\"\\d+\"");
    private static final Pattern VERSION = Pattern.compile("\"version\":\"3\\.7\\.\\d\"");
    private static final Pattern ID = Pattern.compile("\"(ID|lease)\":\"\\d{10,}\"");
    private static final Pattern TOKEN = Pattern.compile("\"token\":\"([^\"]*)\"");
    /** The remaining TTL depends on timing, so only the granted TTL is compared. */
    private static final Pattern TTL = Pattern.compile("\"TTL\":\"\\d{4,}\"(?=,\"grantedTTL\")");
    /** Matches the last field of a Hash response. The hash in HashKV is followed by other fields, and is compared. */
    private static final Pattern HASH = Pattern.compile("\"hash\":\\d+}$");
    /** Matches a lease's keys, which etcd lists in random map order. */
    private static final Pattern KEYS = Pattern.compile("\"keys\":\\[([^\\]]*)\\]");

    /** The lease of a key without a value. */
    private static final Pattern LEASE_OF_KEY = Pattern.compile("(\"version\":\"\\d+\"),\"lease\":\"[^\"]*\"");

    private JsonAnswers() {}

    /** Removes from a {@link #comparable} response the leases that etcd 3.7 omits from keys-only ranges. */
    static String withoutKeysOnlyLeases(String comparable) {
        return LEASE_OF_KEY.matcher(comparable).replaceAll("$1");
    }

    static String comparable(RawHttp.Response response) {
        StringBuilder all = new StringBuilder().append(response.status());
        for (String name : HEADERS) {
            all.append('\n').append(name).append(": ").append(response.headers().get(name));
        }
        return all.append('\n').append(comparable(response.body())).toString();
    }

    static String comparable(String body) {
        if (!body.startsWith("{")) {
            return body;
        }
        String text = withoutSpace(body);
        text = OWN.matcher(text).replaceAll("\"$1\":\"_\"");
        text = VERSION.matcher(text).replaceAll("\"version\":\"_\"");
        text = TOKEN.matcher(text).replaceAll("\"token\":\"_\"");
        text = TTL.matcher(text).replaceAll("\"TTL\":\"_\"");
        text = ID.matcher(text).replaceAll("\"$1\":\"_\"");
        text = HASH.matcher(text).replaceAll("\"hash\":_}");
        text = KEYS.matcher(text)
                .replaceAll(keys -> Stream.of(keys.group(1).split(",", -1))
                        .sorted()
                        .collect(Collectors.joining(",", "\"keys\":[", "]")));
        return text.replaceAll("127\\.0\\.0\\.1:\\d+", "_");
    }

    /** Returns the token in an Authenticate response. */
    static String token(RawHttp.Response login) {
        Matcher token = TOKEN.matcher(withoutSpace(login.body()));
        return token.find() ? token.group(1) : "";
    }

    static String withoutSpace(String body) {
        return OUTSIDE_TEXT
                .matcher(body.replace('\u00a0', ' '))
                .replaceAll(match -> match.group(1) == null ? "" : Matcher.quoteReplacement(match.group(1)));
    }
}
