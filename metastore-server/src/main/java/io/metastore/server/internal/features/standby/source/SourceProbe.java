package io.metastore.server.internal.features.standby.source;

import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallTimer;
import io.metastore.server.config.StandbyConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;

/** Queries the source over a new connection, whether or not the standby follows it. */
public record SourceProbe(StandbyConfig config, ThreadFactory threads) {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** A probe of one URL that needs no password file. */
    public SourceProbe withoutLogin(String url) {
        return new SourceProbe(
                new StandbyConfig(
                        List.of(url),
                        config.trustedCa(),
                        config.revocationLists(),
                        config.certificate(),
                        config.key(),
                        "",
                        Optional.empty(),
                        config.verifyInterval(),
                        config.serverUris()),
                threads);
    }

    /** Throws {@link StandbyException} unless a member of this cluster answers in time. */
    public <T> T query(long clusterId, Scope scope, Function<Source, T> query) {
        try (CallTimer timer = new CallTimer(threads)) {
            for (int attempt = 0; ; attempt++) {
                Source source =
                        Source.connect(config, attempt, clusterId, timer, scope.within(TIMEOUT, "probing the source"));
                try (source) {

                    return query.apply(source);
                } catch (CallException | StandbyException failure) {
                    // The other members may have a quorum without this one.
                    if (attempt + 1 == config.endpoints().size()
                            || StandbyException.of(failure).isAccessDenied()) {
                        throw failure;
                    }
                }
            }
        } catch (CallException | IllegalArgumentException failure) {
            throw StandbyException.of(failure);
        }
    }
}
