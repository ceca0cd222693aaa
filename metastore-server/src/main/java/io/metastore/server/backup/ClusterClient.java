package io.metastore.server.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.server.config.ConnectionOptions;
import io.metastore.server.config.value.HostPort;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** A connection to a MetaStore or etcd cluster, configured by etcdctl's options. Not thread-safe. */
public final class ClusterClient implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final long LOGIN_SECONDS = 20;
    /** Keepalive pings detect a dead host, which never closes its connections. */
    private static final long KEEPALIVE_SECONDS = 30;

    private static final int ATTEMPTS = 10;
    private static final long RETRY_MILLIS = 500;

    private final ConnectionOptions options;
    private final List<String> endpoints;
    private final AuthenticateRequest login;
    private int current;
    private @Nullable ManagedChannel connection;
    private @Nullable Channel authenticated;

    /** @param environment its {@code ETCDCTL_} variables replace missing options */
    public ClusterClient(ParseResult flags, Map<String, String> environment) {
        options = new ConnectionOptions(flags, environment);
        endpoints = options.endpoints();
        login = AuthenticateRequest.newBuilder()
                .setName(options.user())
                .setPassword(options.password())
                .build();
    }

    public static CommandSpec addOptions(CommandSpec command, String endpointsDescription) {
        return ConnectionOptions.addTo(command, endpointsDescription);
    }

    List<String> endpoints() {
        return endpoints;
    }

    /** Runs a request that is safe to repeat. It moves to the next endpoint, and logs in again, after a transient failure. */
    public <T> T call(Function<Channel, T> request) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return request.apply(channel());
            } catch (StatusRuntimeException failure) {
                if (attempt == ATTEMPTS || !isTransient(failure)) {
                    throw failure;
                }
                close();
                current = (current + 1) % endpoints.size();
                Uninterruptibles.sleepUninterruptibly(RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    public static boolean is(StatusRuntimeException failure, EtcdError error) {
        return error.text().equals(failure.getStatus().getDescription());
    }

    private static boolean isTransient(StatusRuntimeException failure) {
        Status.Code code = failure.getStatus().getCode();
        return code == Status.Code.UNAVAILABLE
                || code == Status.Code.DEADLINE_EXCEEDED
                || is(failure, EtcdError.INVALID_AUTH_TOKEN)
                || is(failure, EtcdError.AUTH_OLD_REVISION)
                || is(failure, EtcdError.TOO_MANY_REQUESTS);
    }

    public IOException explain(StatusRuntimeException failure) {
        Status status = failure.getStatus();
        String reason = Objects.requireNonNullElse(
                status.getDescription(), status.getCode().toString());
        Throwable cause = status.getCause();
        return new IOException(
                cause == null ? reason : endpoints.get(current) + ": " + reason + ": " + cause.getMessage(), failure);
    }

    Channel channel() throws IOException {
        if (authenticated == null) {
            close();
            connection = connect(endpoints.get(current));
            authenticated = logIn(connection);
        }
        return authenticated;
    }

    private ManagedChannel connect(String endpoint) throws IOException {
        URI url;
        try {
            url = new URI(options.urlOf(endpoint));
        } catch (URISyntaxException malformed) {
            throw new IOException("invalid client URL: " + endpoint, malformed);
        }
        if (options.hasTlsOptions() && !"http".equals(url.getScheme()) && !"https".equals(url.getScheme())) {
            throw new IOException("invalid client URL: " + endpoint + ": the scheme must be http or https");
        }
        HostPort address = HostPort.of(url).orElseThrow(() -> new IOException("invalid client URL: " + endpoint));
        NettyChannelBuilder channel = NettyChannelBuilder.forAddress(address.host(), address.port())
                .disableRetry()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS);
        return "https".equals(url.getScheme())
                ? channel.useTransportSecurity().sslContext(tls()).build()
                : channel.usePlaintext().build();
    }

    private SslContext tls() throws IOException {
        try {
            return options.tls(GrpcSslContexts.forClient());
        } catch (IllegalArgumentException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }

    private Channel logIn(ManagedChannel channel) {
        if (login.getName().isEmpty()) {
            return channel;
        }
        Metadata headers = new Metadata();
        try {
            headers.put(
                    TOKEN,
                    AuthGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(LOGIN_SECONDS, TimeUnit.SECONDS)
                            .authenticate(login)
                            .getToken());
        } catch (StatusRuntimeException refusal) {
            if (is(refusal, EtcdError.AUTH_NOT_ENABLED)) {
                return channel; // auth is disabled; etcd's clients also continue without a token
            }
            throw refusal;
        }
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.shutdownNow();
        }
        connection = null;
        authenticated = null;
    }
}
