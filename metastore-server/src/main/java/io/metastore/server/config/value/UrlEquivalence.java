package io.metastore.server.config.value;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/** Compares URL lists, treating a host name and its IP address as equal (etcd: pkg/netutil). */
public final class UrlEquivalence {
    private static final String LOCALHOST = "localhost";

    private UrlEquivalence() {}

    /** Blocks on DNS only if the strings differ. As in etcd, {@code localhost} is not resolved. */
    public static boolean are(Collection<URI> these, Collection<URI> those) {
        return these.size() == those.size()
                && (texts(these, UrlEquivalence::text).equals(texts(those, UrlEquivalence::text))
                        || texts(these, UrlEquivalence::address).equals(texts(those, UrlEquivalence::address)));
    }

    private static List<String> texts(Collection<URI> urls, Function<URI, String> text) {
        return urls.stream().map(text).sorted().toList();
    }

    private static String text(URI url) {
        return url.toString().toLowerCase(Locale.ROOT);
    }

    private static String address(URI url) {
        Optional<HostPort> place = HostPort.of(url);
        if (place.isEmpty() || place.get().host().equals(LOCALHOST)) {
            return text(url);
        }
        try {
            String address = InetAddress.getAllByName(place.get().host())[0].getHostAddress();
            return url.getScheme() + "://" + address + " " + place.get().port();
        } catch (UnknownHostException unknown) {
            return text(url);
        }
    }
}
