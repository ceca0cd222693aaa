package io.metastore.embedded.internal;

import io.grpc.Channel;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Route;
import io.metastore.internal.remote.Router;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Routes calls to the first of the in-process members that are ready. */
public record LocalRouter(Supplier<List<Channel>> ready) implements Router {
    public static LocalRouter of(Supplier<Optional<Channel>> member) {
        return new LocalRouter(() -> member.get().map(List::of).orElse(List.of()));
    }

    @Override
    public Route route() {
        List<Channel> channels = ready.get();
        if (channels.isEmpty()) {
            throw CallException.unavailable("the member is stopped or not ready yet", CallException.Stage.UNROUTABLE);
        }
        return () -> channels.get(0);
    }

    @Override
    public void forEachMember(Consumer<Router> action) {
        ready.get().forEach(channel -> action.accept(new LocalRouter(() -> List.of(channel))));
    }
}
