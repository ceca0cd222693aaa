package io.metastore.internal.remote;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Resolves host names that gRPC rejects as invalid under RFC 2396, such as {@code my_host}. */
public final class HostLookup extends NameResolver {
    private final InetSocketAddress wanted;
    private final Executor lookups;
    private @Nullable Listener2 listener;

    private HostLookup(InetSocketAddress wanted, Executor lookups) {
        this.wanted = wanted;
        this.lookups = lookups;
    }

    /** Creates resolvers for one host, ignoring the target URI. */
    public static final class Of extends Factory {
        private final InetSocketAddress wanted;

        public Of(String host, int port) {
            this.wanted = InetSocketAddress.createUnresolved(host, port);
        }

        @Override
        public NameResolver newNameResolver(URI target, Args args) {
            return new HostLookup(wanted, Objects.requireNonNull(args.getOffloadExecutor()));
        }

        @Override
        public String getDefaultScheme() {
            return "host";
        }
    }

    /** Omits the port, to match the name in a certificate. */
    @Override
    public String getServiceAuthority() {
        return wanted.getHostString();
    }

    @Override
    public void start(Listener2 listener) {
        this.listener = listener;
        refresh();
    }

    /** gRPC retries with backoff if a host is unresolved or unreachable. */
    @Override
    public void refresh() {
        Listener2 currentListener = Objects.requireNonNull(listener, "not started");
        lookups.execute(() -> currentListener.onResult(
                ResolutionResult.newBuilder().setAddressesOrError(find()).build()));
    }

    private StatusOr<List<EquivalentAddressGroup>> find() {
        try {
            return StatusOr.fromValue(Arrays.stream(InetAddress.getAllByName(wanted.getHostString()))
                    .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, wanted.getPort())))
                    .toList());
        } catch (UnknownHostException unknown) {
            return StatusOr.fromStatus(Status.UNAVAILABLE
                    .withDescription("Unable to resolve host " + wanted.getHostString())
                    .withCause(unknown));
        }
    }

    @Override
    public void shutdown() {}
}
