package io.metastore.server.config.value;

import java.net.URI;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port of a URL. {@link URI#getHost} rejects names that contain an underscore or whose last label starts
 * with a digit, but containers use such names and etcd accepts them.
 */
public record HostPort(String host, int port) {
    private static final Pattern FORM = Pattern.compile("(\\[[^\\[\\]]+]|[^:\\[\\]]+):(\\d{1,5})");
    private static final int MAX_PORT = 65_535;

    /** Returns empty if the URL has no host or no valid port. */
    public static Optional<HostPort> of(URI url) {
        String authority = url.getRawAuthority() == null ? "" : url.getRawAuthority();
        Matcher parts = FORM.matcher(authority.substring(authority.lastIndexOf('@') + 1));
        if (!parts.matches() || Integer.parseInt(parts.group(2)) > MAX_PORT) {
            return Optional.empty();
        }
        return Optional.of(new HostPort(parts.group(1), Integer.parseInt(parts.group(2))));
    }
}
