package io.metastore.server.audit;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.inprocess.InProcessSocketAddress;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The origin of a call. The gateway and services that call other services in process name the
 * original client in a header. That header is ignored on network calls.
 */
public final class Origin {
    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("metastore-origin", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * The origin of all calls on a connection that belongs to one client.
     */
    public static final Attributes.Key<Origin> OF_CONNECTION = Attributes.Key.create("metastore-origin");

    private final @Nullable SocketAddress address;
    private final @Nullable String forwardedAddress;
    private final @Nullable String certificate;
    /**
     * Caches the latest user, who nearly always makes the next call too. Races are harmless, because each value is
     * correct for the user that it names.
     */
    private @Nullable EncodedUser lastUser;

    /** The encoded audit fields of one user at this origin. */
    private static final class EncodedUser {
        private final String user;
        private final byte[] json;

        EncodedUser(String user, byte[] json) {
            this.user = user;
            this.json = json;
        }
    }

    private Origin(@Nullable SocketAddress address, @Nullable String forwardedAddress, @Nullable String certificate) {
        this.address = address;
        this.forwardedAddress = forwardedAddress;
        this.certificate = certificate;
    }

    /**
     * The origin of all calls of a connection.
     *
     * @param certificate the common name in the certificate that the connection was verified by, null if there is none
     */
    public static Origin ofConnection(@Nullable SocketAddress address, @Nullable String certificate) {
        return new Origin(address, null, certificate);
    }

    /** The origin of a call. */
    public static Origin of(Attributes connection, Metadata headers) {
        Origin known = connection.get(OF_CONNECTION);
        if (known != null) {
            return known;
        }
        SocketAddress address = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return new Origin(address, address instanceof InProcessSocketAddress ? headers.get(HEADER) : null, null);
    }

    /**
     * Sets the original client in the headers of an in-process call, replacing any client-supplied
     * value.
     * @param via the calling component; must not contain spaces
     */
    public static void tell(Metadata headers, @Nullable SocketAddress client, String via) {
        tell(headers, text(client), via);
    }

    /**
     * Sets this origin as the client on whose behalf {@code via} calls.
     */
    public void tell(Metadata headers, String via) {
        tell(headers, remote(), via);
    }

    private static void tell(Metadata headers, String remote, String via) {
        headers.discardAll(HEADER);
        headers.put(HEADER, via + " " + remote);
    }

    /**
     * The client's address and port; {@code in-process} for the embedding application.
     */
    public String remote() {
        if (forwardedAddress != null) {
            return forwardedAddress.substring(forwardedAddress.indexOf(' ') + 1);
        }
        return address instanceof InProcessSocketAddress ? "in-process" : text(address);
    }

    /**
     * The client's address; null for a non-network client.
     */
    public @Nullable InetAddress ip() {
        if (forwardedAddress == null) {
            return address instanceof InetSocketAddress inet ? inet.getAddress() : null;
        }
        String remote = remote();
        return NetUtil.createInetAddressFromIpAddressString(remote.substring(0, Math.max(0, remote.lastIndexOf(':'))));
    }

    /**
     * The component that called on the client's behalf; empty for a direct call.
     */
    public String via() {
        return forwardedAddress == null
                ? ""
                : forwardedAddress.substring(0, Math.max(0, forwardedAddress.indexOf(' ')));
    }

    /** Returns the line's fields from the user up to the method name, cached per user and connection. */
    byte[] callerFields(String user) {
        EncodedUser last = lastUser;
        if (last == null || !last.user.equals(user)) {
            last = new EncodedUser(user, json(user));
            lastUser = last;
        }
        return last.json;
    }

    private byte[] json(String user) {
        LineBuffer json = new LineBuffer(128);
        json.raw(",\"user\":").text(user);
        if (certificate != null) {
            json.raw(",\"certificate\":").text(certificate);
        }
        json.raw(",\"remote\":").text(remote());
        String via = via();
        if (!via.isEmpty()) {
            json.raw(",\"via\":").text(via);
        }
        return json.raw(",\"method\":\"").toByteArray();
    }

    /** Formats address and port without a host name, because a reverse lookup can be slow. */
    private static String text(@Nullable SocketAddress address) {
        if (address instanceof InetSocketAddress inet) {
            InetAddress ip = inet.getAddress();
            String host = ip == null ? inet.getHostString() : ip.getHostAddress();
            return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + inet.getPort();
        }
        // A client names its own end of a Unix domain socket, and must not use that to impersonate another.
        String name = address == null ? "" : address.toString();
        return name.isEmpty() ? "" : "unix:" + name;
    }
}
