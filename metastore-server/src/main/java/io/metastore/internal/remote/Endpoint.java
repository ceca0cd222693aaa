package io.metastore.internal.remote;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
        if (text.contains("@")) { // the message must not repeat a password
            throw new IllegalArgumentException("an endpoint must not contain credentials");
        }
        Matcher url = Pattern.compile("(?:(https?)://)?([\\w.-]+|\\[[\\p{XDigit}:.]+])(?::(\\d{1,5}))?/?")
                .matcher(text.strip());
        if (!url.matches()) {
            throw new IllegalArgumentException("expected an endpoint such as http://host:2379, found \"" + text + "\"");
        }
        if (requiresTls && "http".equals(url.group(1))) {
            throw new IllegalArgumentException("TLS is configured, but this endpoint is not https: " + text);
        }
        int port = url.group(3) == null ? DEFAULT_PORT : Integer.parseInt(url.group(3));
        if (port == 0 || port > 0xffff) {
            throw new IllegalArgumentException("the port of the endpoint is out of range: " + text);
        }
        return new Endpoint(url.group(2), port, requiresTls || "https".equals(url.group(1)));
    }

    @Override
    public String toString() {
        return (tls ? "https://" : "http://") + host + ":" + port;
    }
}
