package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.metastore.internal.remote.HostLookup;
import io.metastore.server.config.value.HostPort;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HostLookupTest {

    /** Otherwise a peer whose name does not resolve at startup would never be reached. */
    @Test
    void resolvesAgainOnRequest() {
        NameResolver.Args args = NameResolver.Args.newBuilder()
                .setDefaultPort(1)
                .setProxyDetector(address -> null)
                .setSynchronizationContext(new SynchronizationContext((thread, failure) -> {}))
                .setServiceConfigParser(new NameResolver.ServiceConfigParser() {
                    @Override
                    public NameResolver.ConfigOrError parseServiceConfig(Map<String, ?> config) {
                        return NameResolver.ConfigOrError.fromConfig(config);
                    }
                })
                .setOffloadExecutor(Runnable::run)
                .build();
        HostPort host = HostPort.of(URI.create("http://127.0.0.1:2380")).orElseThrow();
        NameResolver lookup = new HostLookup.Of(host.host(), host.port()).newNameResolver(URI.create("host:///"), args);
        List<NameResolver.ResolutionResult> results = new ArrayList<>();

        lookup.start(new NameResolver.Listener2() {
            @Override
            public void onResult(NameResolver.ResolutionResult result) {
                results.add(result);
            }

            @Override
            public void onError(Status error) {
                throw error.asRuntimeException();
            }
        });
        lookup.refresh();

        assertThat(results)
                .hasSize(2)
                .allMatch(result -> result.getAddressesOrError().hasValue());
    }
}
