package io.metastore.server.internal.features.backup.s3;

import com.google.common.base.Splitter;
import com.google.common.net.InetAddresses;
import com.google.common.primitives.Ints;
import java.io.IOException;
import java.math.BigInteger;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.CredentialsStore;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.impl.auth.BasicScheme;
import org.apache.hc.client5.http.impl.auth.SystemDefaultCredentialsProvider;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.Nullable;

/** Applies {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code NO_PROXY}, or else the JVM's proxy settings. */
final class Proxies extends SystemDefaultRoutePlanner {
    private final Map<String, String> environment;
    private final CredentialsStore logins = new SystemDefaultCredentialsProvider();

    Proxies(Map<String, String> environment) {
        super(ProxySelector.getDefault());
        this.environment = environment;
    }

    CredentialsStore logins() {
        return logins;
    }

    @Override
    protected @Nullable HttpHost determineProxy(HttpHost target, HttpContext context) throws HttpException {
        URI proxy;
        try {
            proxy = proxyFor(URI.create(target.toURI())).orElse(null);
        } catch (IOException invalid) {
            throw new HttpException(invalid.getMessage(), invalid);
        }
        if (proxy == null) {
            return super.determineProxy(target, context);
        }
        HttpHost host = new HttpHost(proxy.getHost(), proxy.getPort() < 0 ? 80 : proxy.getPort());
        if (proxy.getUserInfo() != null) {
            String[] login = proxy.getUserInfo().split(":", 2);
            var credentials =
                    new UsernamePasswordCredentials(login[0], (login.length > 1 ? login[1] : "").toCharArray());
            logins.setCredentials(new AuthScope(host), credentials);
            // A challenge can arrive in the middle of an upload, and a proxy may close the connection after it.
            BasicScheme preemptive = new BasicScheme();
            preemptive.initPreemptive(credentials);
            HttpClientContext.cast(context).resetAuthExchange(host, preemptive);
        }
        return host;
    }

    Optional<URI> proxyFor(URI target) throws IOException {
        String name = isTls(target) && !variable("HTTPS_PROXY").isEmpty() ? "HTTPS_PROXY" : "HTTP_PROXY";
        String value = variable(name);
        if (value.isEmpty()
                || Splitter.onPattern("[,|\\s]")
                        .omitEmptyStrings()
                        .splitToStream(variable("NO_PROXY").toLowerCase(Locale.ROOT))
                        .anyMatch(rule -> exempts(rule, target))) {
            return Optional.empty();
        }
        try {
            URI proxy = new URI(value.contains("://") ? value : "http://" + value);
            if (proxy.getHost() != null && proxy.getScheme().equalsIgnoreCase("http")) {
                return Optional.of(proxy);
            }
        } catch (URISyntaxException invalid) {
            // Reported below without the value, which may hold a password.
        }
        throw new IOException(name + ": expected http://[user:password@]host:port");
    }

    private static boolean exempts(String rule, URI target) {
        String host = target.getHost().toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", "");
        int slash = rule.indexOf('/');
        if (slash > 0) {
            Integer bits = Ints.tryParse(rule.substring(slash + 1));
            return bits != null && isInNetwork(host, rule.substring(0, slash), bits);
        }
        String suffix = "." + rule.replaceAll("^\\*?\\.|[\\[\\]]", "");
        int port = target.getPort() >= 0 ? target.getPort() : isTls(target) ? 443 : 80;
        return rule.equals("*") || ("." + host).endsWith(suffix) || ("." + host + ":" + port).endsWith(suffix);
    }

    private static boolean isInNetwork(String host, String network, int bits) {
        if (!InetAddresses.isInetAddress(host) || !InetAddresses.isInetAddress(network)) {
            return false;
        }
        byte[] address = InetAddresses.forString(host).getAddress();
        byte[] base = InetAddresses.forString(network).getAddress();
        return address.length == base.length
                && new BigInteger(1, address).xor(new BigInteger(1, base)).bitLength()
                        <= Byte.SIZE * base.length - bits;
    }

    private static boolean isTls(URI target) {
        return target.getScheme().equalsIgnoreCase("https");
    }

    private String variable(String name) {
        String value = environment.getOrDefault(name, "");
        return (value.isEmpty() ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "") : value).strip();
    }
}
