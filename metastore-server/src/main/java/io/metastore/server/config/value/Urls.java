package io.metastore.server.config.value;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks the URL lists of the flags as etcd does (etcd: client/pkg/types/urls.go, server/embed/config.go). */
public final class Urls {
    private static final Pattern IP = Pattern.compile("[0-9.]+|\\[?[0-9a-fA-F:.]+\\]?");

    private Urls() {}

    /** Parses comma-separated peer URLs and adds errors to {@code problems}. */
    public static List<URI> parse(String flag, String list, List<String> problems) {
        return parse(flag, list, false, problems);
    }

    /** Parses comma-separated client URLs, which may include Unix sockets. */
    public static List<URI> parseForClients(String flag, String list, List<String> problems) {
        return parse(flag, list, true, problems);
    }

    private static List<URI> parse(String flag, String list, boolean files, List<String> problems) {
        List<URI> urls = new ArrayList<>();
        for (String text : split(list)) {
            Optional<String> problem = problemWith(text, files);
            if (problem.isPresent()) {
                problems.add("--%s: %s".formatted(flag, problem.get()));
            } else {
                urls.add(URI.create(text));
            }
        }
        return urls;
    }

    /**
     * Splits a list into URLs with a lower-case scheme. Drops spaces, empty items and a slash after the port. A list
     * without any URL is returned as its only item, so that it is rejected instead of turning a listener off.
     */
    public static List<String> split(String list) {
        List<String> urls = Stream.of(list.split(","))
                .map(String::strip)
                .filter(url -> !url.isEmpty())
                .map(Urls::normalize)
                .toList();
        return urls.isEmpty() ? List.of(list) : urls;
    }

    private static String normalize(String text) {
        int schemeEnd = Math.max(0, text.indexOf("://"));
        String url = text.substring(0, schemeEnd).toLowerCase(Locale.ROOT) + text.substring(schemeEnd);
        boolean emptyPath = url.startsWith("http") && url.indexOf('/', schemeEnd + "://".length()) == url.length() - 1;
        return emptyPath ? url.substring(0, url.length() - 1) : url;
    }

    /** Returns the first error in a possibly empty list of client or peer URLs. */
    public static Optional<String> problemWith(String list) {
        return list.isEmpty()
                ? Optional.empty()
                : split(list).stream()
                        .flatMap(text -> problemWith(text, true).stream())
                        .findFirst();
    }

    private static Optional<String> problemWith(String text, boolean files) {
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException malformed) {
            // For 127.0.0.1:2379, Java's message would complain that a scheme starts with a digit.
            return Optional.of(text.contains("://") ? String.valueOf(malformed.getMessage()) : noScheme(text, files));
        }
        if (files && isFile(url)) {
            return file(url).isEmpty() ? Optional.of("URL does not name a socket: " + text) : Optional.empty();
        }
        if (!"http".equals(url.getScheme()) && !"https".equals(url.getScheme())) {
            return Optional.of(noScheme(text, files));
        }
        if (HostPort.of(url).isEmpty()) {
            return Optional.of("URL address does not have the form \"host:port\": " + text);
        }
        if (url.getPath() != null && !url.getPath().isEmpty()) {
            return Optional.of("URL must not contain a path: " + text);
        }
        return Optional.empty();
    }

    private static String noScheme(String text, boolean files) {
        return "URL scheme must be %s: %s".formatted(files ? "http, https, unix, or unixs" : "http or https", text);
    }

    /** Sorts and deduplicates URLs, as members publish them. */
    public static List<URI> sorted(List<URI> urls) {
        return urls.stream()
                .distinct()
                .sorted(Comparator.comparing(URI::toString))
                .toList();
    }

    /** Listeners bind to an address, not to a name that might resolve to anything. */
    public static void requireBindable(String flag, List<URI> urls, List<String> problems) {
        for (URI url : urls) {
            String host = HostPort.of(url).map(HostPort::host).orElse("");
            if (!isFile(url) && !host.equals("localhost") && !IP.matcher(host).matches()) {
                problems.add("--%s: expected IP in URL for binding (%s)".formatted(flag, url));
            }
        }
    }

    /** Returns whether the URL is a Unix domain socket. */
    public static boolean isFile(URI url) {
        return "unix".equals(url.getScheme()) || "unixs".equals(url.getScheme());
    }

    /** Returns everything after the slashes: {@code unix://localhost:2379} is a file in the working directory. */
    private static String file(URI url) {
        String authority = url.getAuthority() == null ? "" : url.getAuthority();
        return authority + (url.getPath() == null ? "" : url.getPath());
    }

    /** The addresses to bind for a URL: both loopback families for {@code localhost}. */
    public static List<SocketAddress> addresses(URI url) {
        if (isFile(url)) {
            return List.of(UnixDomainSocketAddress.of(file(url)));
        }
        try {
            List<SocketAddress> addresses = new ArrayList<>();
            String host = url.getHost();
            for (InetAddress address : InetAddress.getAllByName(host)) {
                addresses.add(new InetSocketAddress(address, url.getPort()));
            }
            return List.copyOf(addresses);
        } catch (UnknownHostException unknown) {
            throw new IllegalArgumentException("cannot resolve " + url, unknown);
        }
    }
}
