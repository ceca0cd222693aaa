package io.metastore.server.internal.net.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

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
 * original client and its certificate in headers. They are ignored on network calls.
 */
public final class CallOrigin {
    /** The {@link #via} of the JSON gateway. */
    public static final String GATEWAY = "gateway";

    /** The {@link #via} of the web console. */
    public static final String CONSOLE = "console";

    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("metastore-origin", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<byte[]> CERTIFICATE =
            Metadata.Key.of("metastore-origin-certificate-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /**
     * The origin of all calls on a connection that belongs to one client.
     */
    public static final Attributes.Key<CallOrigin> OF_CONNECTION = Attributes.Key.create("metastore-origin");

    private final @Nullable SocketAddress address;
    private final @Nullable String forwardedAddress;
    private final @Nullable String certificate;
    /** Caches {@link #remote}. A race only formats the same text twice. */
    private @Nullable String addressText;

    private CallOrigin(
            @Nullable SocketAddress address, @Nullable String forwardedAddress, @Nullable String certificate) {
        this.address = address;
        this.forwardedAddress = forwardedAddress;
        this.certificate = certificate;
    }

    /**
     * The origin of all calls of a connection.
     *
     * @param certificate the common name or URI in the certificate that the connection was verified by, null if there is none
     */
    public static CallOrigin ofConnection(@Nullable SocketAddress address, @Nullable String certificate) {
        return new CallOrigin(address, null, certificate);
    }

    /** The origin of a call. */
    public static CallOrigin of(Attributes connection, Metadata headers) {
        CallOrigin known = connection.get(OF_CONNECTION);
        if (known != null) {
            return known;
        }
        SocketAddress address = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        if (!(address instanceof InProcessSocketAddress)) {
            return new CallOrigin(address, null, null);
        }
        byte[] certificate = headers.get(CERTIFICATE);
        return new CallOrigin(
                address, headers.get(HEADER), certificate == null ? null : new String(certificate, UTF_8));
    }

    /**
     * Sets this origin as the client on whose behalf {@code via} calls, replacing any client-supplied values.
     *
     * @param via the calling component; must not contain spaces
     */
    public void tell(Metadata headers, String via) {
        headers.discardAll(HEADER);
        headers.discardAll(CERTIFICATE);
        headers.put(HEADER, via + " " + remote());
        if (certificate != null) {
            headers.put(CERTIFICATE, certificate.getBytes(UTF_8));
        }
    }

    /**
     * The client's address and port; {@code in-process} for the embedding application.
     */
    public String remote() {
        if (forwardedAddress != null) {
            return forwardedAddress.substring(forwardedAddress.indexOf(' ') + 1);
        }
        String known = addressText;
        if (known == null) {
            known = address instanceof InProcessSocketAddress ? "in-process" : text(address);
            addressText = known;
        }
        return known;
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

    /** The common name or URI of the verified client certificate; null if there is none. */
    public @Nullable String certificate() {
        return certificate;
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
