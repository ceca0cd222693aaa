package io.metastore.internal.remote;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The client address of a member. */
public record Endpoint(String host, int port, boolean tls) {
    private static final int DEFAULT_PORT = 2379;

    /**
     * Parses {@code http://host:port}, {@code https://host:port} or {@code host:port}. The port defaults to 2379.
     *
     * @param requiresTls whether TLS is configured, which then applies to an endpoint without a scheme
     * @throws IllegalArgumentException if the text is malformed, or would bypass the configured TLS
     */
    public static Endpoint parse(String text, boolean requiresTls) {
        rejectCredentials(text);
        Matcher url = Pattern.compile("(?i)(?:(https?)://)?([\\w.-]+|\\[[\\p{XDigit}:.]+])(?::(\\d{1,5}))?/?")
                .matcher(text.strip());
        if (!url.matches()) {
            throw malformed(text);
        }
        if (requiresTls && "http".equalsIgnoreCase(url.group(1))) {
            throw new IllegalArgumentException("TLS is configured, but this endpoint is not https: " + text);
        }
        int port = url.group(3) == null ? DEFAULT_PORT : Integer.parseInt(url.group(3));
        if (port == 0 || port > 0xffff) {
            throw new IllegalArgumentException("the port of the endpoint is out of range: " + text);
        }
        return new Endpoint(url.group(2), port, requiresTls || "https".equalsIgnoreCase(url.group(1)));
    }

    /**
     * Parses comma-separated endpoints as {@link #parse} does. It skips empty items, but requires at least one endpoint.
     * Beside an https endpoint, one without a scheme uses TLS too.
     */
    public static List<Endpoint> parseList(String list, boolean requiresTls) {
        rejectCredentials(list); // before splitting, because a password may contain a comma
        boolean hasHttps = Stream.of(list.split(",")).anyMatch(Endpoint::isHttps);
        List<Endpoint> endpoints = Stream.of(list.split(","))
                .filter(text -> !text.isBlank())
                .map(text -> parse(text, requiresTls || (hasHttps && !text.contains("://"))))
                .distinct()
                .toList();
        if (endpoints.isEmpty()) {
            throw malformed(list);
        }
        return endpoints;
    }

    /** Whether the text names the scheme {@code https}. */
    public static boolean isHttps(String text) {
        return text.strip().regionMatches(true, 0, "https://", 0, "https://".length());
    }

    private static void rejectCredentials(String text) {
        if (text.contains("@")) { // the message must not repeat a password
            throw new IllegalArgumentException("an endpoint must not contain credentials");
        }
    }

    private static IllegalArgumentException malformed(String text) {
        return new IllegalArgumentException("expected an endpoint such as http://host:2379, found \"" + text + "\"");
    }

    @Override
    public String toString() {
        return (tls ? "https://" : "http://") + host + ":" + port;
    }
}
