package io.metastore.server.internal.features.standby.following;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.log.HashComparison;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangePage;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.ResponseBody;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares all live keys and values with the source in small, paced reads, during which etcd continues to write. */
final class Pages {
    private static final Logger LOG = LoggerFactory.getLogger(Pages.class);
    private static final int PAGE_KEYS = 1_000;
    private static final int PAGE_BYTES = 512 << 10;

    /** Bounds the heap for the response of a source that has other data. */
    private static final int MAX_EXCESS_BYTES = 4 << 20;

    /** The pause after a read, as a multiple of its duration. A busy source or a slow link therefore gets fewer reads. */
    private static final int IDLE_FACTOR = 2;

    /** Allows a large value on a slow link. The lag probe detects a broken connection much sooner. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Pages() {}

    /**
     * Compares at the source's current revision. If a compaction passes it, the remaining keys are compared at a later one,
     * so that a comparison may take longer than the source keeps its history.
     */
    static HashComparison compare(MvccStore store, Source source, Supplier<Optional<String>> obstacle) {
        long first = commonRevision(store, source, obstacle);
        long revision = first;
        Key from = Key.of(Source.LOWEST_KEY);
        while (from != null) {
            RangePage ours = localPage(store, from, revision);
            long start = System.nanoTime();
            Optional<List<KeyValue>> theirs =
                    ours == null ? Optional.empty() : read(source, requestFor(from, ours, revision), ours.body());
            source.scope().sleep(Duration.ofNanos(IDLE_FACTOR * (System.nanoTime() - start)));
            if (ours == null || theirs.isEmpty()) {
                revision = commonRevision(store, source, obstacle);
            } else if (theirs.get().equals(decode(ours.body()))) {
                from = ours.next();
            } else {
                LOG.warn(
                        "standby keys differ revision={} sourceMember={}",
                        revision,
                        Long.toHexString(source.current().getMemberId()));
                return Verifier.result(revision, false);
            }
        }
        return Verifier.result(first, true);
    }

    private static long commonRevision(MvccStore store, Source source, Supplier<Optional<String>> obstacle) {
        long revision = source.current().getRevision();
        Verifier.awaitRevision(store, source, revision, obstacle);
        return revision;
    }

    private static @Nullable RangePage localPage(MvccStore store, Key from, long revision) {
        try {
            return store.page(RangeQuery.of(KeyRange.ALL, revision), from, PAGE_KEYS, PAGE_BYTES);
        } catch (EtcdException failure) {
            if (failure.error() == EtcdError.COMPACTED) {
                return null;
            }
            throw failure;
        }
    }

    /** The range stops at the next page, because etcd counts a whole range under its index lock, whatever the limit. */
    private static RangeRequest requestFor(Key from, RangePage page, long revision) {
        Key next = page.next();
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(from.bytes()))
                .setRangeEnd(next == null ? Source.LOWEST_KEY : ByteString.copyFrom(next.bytes()))
                .setLimit(page.kvs() + 1L)
                .setRevision(revision)
                .setSerializable(true)
                .build();
    }

    /** Returns empty if the source has compacted the revision. */
    static Optional<List<KeyValue>> read(Source source, RangeRequest request, ResponseBody expected) {
        Channel channel = limited(
                source.invoker().router().route().channel(), Math.toIntExact(expected.size() + MAX_EXCESS_BYTES));
        try {
            RangeResponse response = source.scope()
                    .await(source.invoker()
                            .withRouter(() -> () -> channel)
                            .withTimeout(TIMEOUT)
                            .call(KVGrpc.getRangeMethod(), request));
            source.checked(response.getHeader());
            return Optional.of(response.getKvsList());
        } catch (CallException failure) {
            if (failure.error() == EtcdError.COMPACTED) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    private static Channel limited(Channel channel, int maxResponseBytes) {
        return ClientInterceptors.intercept(channel, new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                return next.newCall(method, options.withMaxInboundMessageSize(maxResponseBytes));
            }
        });
    }

    static List<KeyValue> decode(ResponseBody body) {
        return Codec.of(RangeResponse.parser())
                .decoder()
                .apply(body.toByteArray())
                .getKvsList();
    }
}
