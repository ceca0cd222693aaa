package io.metastore.server.console;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;

/** Isolates the console from other web sites. */
final class BrowserPolicy {
    /** Another origin can send this header only after a CORS preflight, which the console never grants. */
    private static final String REQUIRED_HEADER = "X-MetaStore-Console";

    private static final String CONTENT_SECURITY_POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; "
            + "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
            + "require-trusted-types-for 'script'; trusted-types 'none'";

    private BrowserPolicy() {}

    static boolean isSameOrigin(HttpHeaders request) {
        if (!request.contains(REQUIRED_HEADER)) {
            return false;
        }
        // This header survives a proxy that rewrites Host, but browsers send it only over HTTPS and to loopback.
        String site = request.get("Sec-Fetch-Site");
        if (site != null) {
            return site.equals("same-origin");
        }
        String origin = request.get(HttpHeaderNames.ORIGIN);
        String host = request.get(HttpHeaderNames.HOST, "");
        return origin == null || origin.equals("http://" + host) || origin.equals("https://" + host);
    }

    static void addTo(HttpHeaders response) {
        response.set(HttpHeaderNames.CONTENT_SECURITY_POLICY, CONTENT_SECURITY_POLICY)
                .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
                .set("X-Content-Type-Options", "nosniff")
                .set("Cross-Origin-Resource-Policy", "same-origin")
                .set("Referrer-Policy", "same-origin");
    }
}
