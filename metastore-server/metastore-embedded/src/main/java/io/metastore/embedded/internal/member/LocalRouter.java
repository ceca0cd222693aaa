package io.metastore.embedded.internal.member;

import io.grpc.Channel;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallListener;
import io.metastore.internal.remote.Connectivity;
import io.metastore.internal.remote.Route;
import io.metastore.internal.remote.Router;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Routes calls to the first of the in-process members that are ready. */
public record LocalRouter(
        Supplier<List<LocalMember>> members, @Nullable CallListener callListener) implements Router {
    @Override
    public Route route() {
        for (LocalMember member : members.get()) {
            Optional<Channel> channel = member.channel();
            if (channel.isPresent()) {
                return channel::get;
            }
        }
        throw CallException.unavailable("the member is stopped or not ready yet", CallException.Stage.UNROUTABLE);
    }

    @Override
    public Connectivity connectivity() {
        List<LocalMember> all = members.get();
        return all.stream()
                .filter(member -> member.channel().isPresent())
                .findFirst()
                .or(() -> all.stream().findFirst())
                .map(LocalMember::connectivity)
                .orElse(Connectivity.DISCONNECTED);
    }

    @Override
    public void forEachMember(Consumer<Router> action) {
        members.get().stream()
                .filter(member -> member.channel().isPresent())
                .forEach(member -> action.accept(new LocalRouter(() -> List.of(member), callListener)));
    }
}
