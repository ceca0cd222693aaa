package io.metastore.server.internal.services.http;

import com.google.common.net.InetAddresses;
import io.metastore.server.config.HttpAccess;
import io.metastore.server.config.value.HostPort;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which web pages may call a member. Omitting CORS headers, as etcd does, only hides the response: a browser still
 * sends a simple POST or opens a WebSocket, and presents its client certificate. Other origins are therefore refused.
 *
 * <p>A site can also point its own name at the member's address, so that its pages have the member's origin (DNS rebinding).
 * TLS prevents that. Without TLS, a browser must use a name that is known to be the member's.
 */
public final class OriginPolicy {
    private static final String ANY = "*";
    private static final String FETCH_SITE = "Sec-Fetch-Site";
    private static final String FETCH_MODE = "Sec-Fetch-Mode";

    private final Set<String> origins;
    private final Set<String> whitelist;
    private final Set<String> ownNames = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    public OriginPolicy(HttpAccess access, List<URI> advertised) {
        origins = access.corsOrigins();
        whitelist = access.hostWhitelist();
        ownNames.add("localhost");
        whitelist.stream().filter(name -> !name.equals(ANY)).forEach(ownNames::add);
        advertised.forEach(url -> HostPort.of(url).ifPresent(address -> ownNames.add(address.host())));
    }

    /** The value of Access-Control-Allow-Origin; null if the response gets no CORS headers. */
    @Nullable
    String corsOrigin(HttpHeaders request) {
        String origin = request.get(HttpHeaderNames.ORIGIN);
        // Other clients get etcd's headers. A browser would cache them, and a page could then read the cached response.
        if (allowsAny() || (origin == null && origins.isEmpty() && !isFromBrowser(request))) {
            return ANY;
        }
        return origin != null && origins.contains(origin) ? origin : null;
    }

    private boolean allowsAny() {
        return origins.contains(ANY);
    }

    boolean lists(String origin) {
        return allowsAny() || origins.contains(origin);
    }

    boolean permits(HttpHeaders request, boolean tls) {
        String origin = request.get(HttpHeaderNames.ORIGIN);
        // This header survives a proxy that rewrites Host, but browsers do not always send it.
        String site = request.get(FETCH_SITE);
        if (origin == null) {
            // A page sends no Origin for an image or a script. A link that the user follows has another mode.
            boolean foreign = "cross-site".equals(site) || "same-site".equals(site);
            return allowsAny() || !(foreign && "no-cors".equals(request.get(FETCH_MODE)));
        }
        if (lists(origin)) {
            return true;
        }
        if (site != null) {
            return site.equals("same-origin");
        }
        String host = request.get(HttpHeaderNames.HOST, "");
        return origin.equalsIgnoreCase("https://" + host) || (!tls && origin.equalsIgnoreCase("http://" + host));
    }

    /** Whether --host-whitelist admits this name for a request without TLS. */
    boolean isWhitelisted(String host) {
        return whitelist.isEmpty() || whitelist.contains(ANY) || whitelist.contains(host);
    }

    /**
     * Whether a request without TLS may come from a page whose own name leads to this member.
     *
     * @param cors whether --cors applies to the route
     */
    boolean mayBeRebound(HttpRequest request, String host, boolean cors) {
        if (ownNames.contains(host) || InetAddresses.isInetAddress(host) || InetAddresses.isUriInetAddress(host)) {
            return false;
        }
        HttpHeaders headers = request.headers();
        // A page cannot set this header, and a browser sends it only over TLS or to a loopback name.
        if (headers.contains(FETCH_MODE)) {
            return false;
        }
        String origin = headers.get(HttpHeaderNames.ORIGIN);
        if (origin != null) {
            return !(cors ? lists(origin) : origins.contains(origin)) && !isSafeWebSocket(headers, origin);
        }
        // A page omits Origin only from a GET or HEAD for its own origin. Probes reveal nothing, and need no such
        // check.
        String path = new QueryStringDecoder(request.uri()).path();
        if (path.startsWith(Reports.PATH_PREFIX)) {
            return !headers.contains(Reports.CLIENT_HEADER);
        }
        // Scrapers use any name.
        return (path.equals("/metrics") || path.equals("/debug/vars")) && isFromBrowser(headers);
    }

    /** A page cannot set the headers of a handshake, and one with an HTTPS origin opens WebSockets only over TLS. */
    private static boolean isSafeWebSocket(HttpHeaders request, String origin) {
        boolean browser = isFromBrowser(request)
                || request.get(HttpHeaderNames.USER_AGENT, "").startsWith("Mozilla/");
        return request.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY) && (!browser || origin.startsWith("https://"));
    }

    /** A browser adds this header to every request, and a page cannot remove it. */
    private static boolean isFromBrowser(HttpHeaders request) {
        return request.contains(HttpHeaderNames.ACCEPT_LANGUAGE);
    }
}
