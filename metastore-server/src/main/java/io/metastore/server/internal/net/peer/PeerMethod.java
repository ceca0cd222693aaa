package io.metastore.server.internal.net.peer;

import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A request between members outside Raft. Its name and encodings must not change, because releases run side by side. */
public record PeerMethod<Q, R>(String name, Codec<Q> request, Codec<R> response) {
    /** The value of an empty body. */
    public enum Body {
        NONE
    }

    /** Converts between a value and a body. The decoder throws an unchecked exception if the body is malformed. */
    public record Codec<T>(Function<T, byte[]> encoder, Function<byte[], T> decoder) {
        public static final Codec<Body> EMPTY = new Codec<>(none -> new byte[0], ignored -> Body.NONE);

        /** Eight big-endian bytes. */
        public static final Codec<Long> LONG = new Codec<>(Longs::toByteArray, Longs::fromByteArray);

        /** UTF-8 text without a final line break. */
        public static final Codec<List<String>> LINES = new Codec<>(
                lines -> String.join("\n", lines).getBytes(StandardCharsets.UTF_8),
                body -> new String(body, StandardCharsets.UTF_8).lines().toList());

        public static <T extends MessageLite> Codec<T> of(Parser<T> parser) {
            return new Codec<>(MessageLite::toByteArray, body -> {
                try {
                    return parser.parseFrom(body);
                } catch (InvalidProtocolBufferException malformed) {
                    throw new UncheckedIOException(malformed);
                }
            });
        }
    }

    /** Returns a method whose request is empty. */
    public static <R> PeerMethod<Body, R> poll(String name, Codec<R> response) {
        return new PeerMethod<>(name, Codec.EMPTY, response);
    }

    /** Sends the request once; see {@link PeerNetwork#call}. */
    public CompletableFuture<R> call(PeerNetwork peers, long member, Q value, Duration timeout) {
        return peers.call(member, name, request.encoder.apply(value), timeout).thenApply(response.decoder);
    }

    /** Responds to peers with a handler that must not block. The caller receives only the text of a failure. */
    public void serve(PeerNetwork peers, Function<Q, CompletableFuture<R>> handler) {
        peers.handle(name, (from, body, reply) -> {
            var _ = handle(body, handler).whenComplete((result, failure) -> {
                if (failure == null) {
                    reply.answered(result);
                } else {
                    reply.failed(new PeerException(PeerException.Kind.UNKNOWN, String.valueOf(failure.getMessage())));
                }
            });
        });
    }

    /** Runs a handler on an encoded request. Any exception fails the future. */
    public CompletableFuture<byte[]> handle(byte[] body, Function<Q, CompletableFuture<R>> handler) {
        return CompletableFuture.completedFuture(body)
                .thenCompose(request.decoder.andThen(handler))
                .thenApply(response.encoder);
    }
}
