package io.metastore.raft;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Intercepts each peer RPC, so that a test can forward it, fail it or hold it back. */
public final class Wiretap implements PeerTransport {

    public record Call(long from, long to, String method, ByteString body, Reply reply, Consumer<Reply> wire) {

        public void passOn() {
            wire.accept(reply);
        }

        /** Delivers the request and sends its response to {@code other}. */
        void passOn(Reply other) {
            wire.accept(other);
        }
    }

    final Map<Long, Service> services = new ConcurrentHashMap<>();

    private final PeerTransport wires;
    private final Consumer<Call> listener;

    /** @param listener runs on the calling thread; must not block */
    public Wiretap(PeerTransport wires, Consumer<Call> listener) {
        this.wires = wires;
        this.listener = listener;
    }

    @Override
    public AutoCloseable listen(long self, Service service) throws IOException {
        services.put(self, service);
        return wires.listen(self, service);
    }

    @Override
    public Client connect(long self) {
        Client client = wires.connect(self);
        return new Client() {
            @Override
            public boolean reachable(long member) {
                return client.reachable(member);
            }

            @Override
            public boolean awaitReachable(long member, long timeoutMillis) throws InterruptedException {
                return client.awaitReachable(member, timeoutMillis);
            }

            @Override
            public void call(long member, String method, byte[] body, long timeoutMillis, Reply reply) {
                Consumer<Reply> wire = to -> client.call(member, method, body, timeoutMillis, to);
                listener.accept(new Call(self, member, method, ByteString.copyFrom(body), reply, wire));
            }

            @Override
            public void disconnect(long member) {
                client.disconnect(member);
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }
}
