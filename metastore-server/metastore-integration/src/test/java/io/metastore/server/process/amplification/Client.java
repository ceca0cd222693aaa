package io.metastore.server.process.amplification;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** A client of one member whose writes take effect exactly once, whichever other member fails meanwhile. */
final class Client implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** A key whose version counts the applied transactions. */
    private static final ByteString COUNTER = ByteString.copyFromUtf8("counter");

    private final ProcessMember member;
    private final ManagedChannel channel;
    private final ScheduledExecutorService renewals = Executors.newSingleThreadScheduledExecutor();

    Client(ProcessMember member) {
        this.member = member;
        this.channel =
                member.channelBuilder().maxInboundMessageSize(Integer.MAX_VALUE).build();
    }

    /** Returns a checksum of the results, or nothing if the response was lost or exceeded the member's limit. */
    Optional<Long> txn(long number, List<RequestOp> ops) {
        TxnRequest request = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(COUNTER).setVersion(number))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(COUNTER)))
                .addAllSuccess(ops)
                .build();
        TxnResponse response;
        try {
            response = retry(() -> kv().txn(request));
        } catch (StatusRuntimeException refused) {
            assertThat(refused).hasMessageContaining("trying to send message larger");
            TxnRequest.Builder quiet = request.toBuilder();
            omitResults(quiet);
            retry(() -> kv().txn(quiet.build()));
            return Optional.empty();
        }
        CRC32C checksum = new CRC32C();
        response.getResponsesList().forEach(op -> checksum.update(op.toByteArray()));
        return response.getSucceeded() ? Optional.of(checksum.getValue()) : Optional.empty();
    }

    /** Keeps the transaction's effect, but makes its response small. */
    private static void omitResults(TxnRequest.Builder txn) {
        for (RequestOp.Builder op : txn.getSuccessBuilderList()) {
            switch (op.getRequestCase()) {
                case REQUEST_RANGE -> op.getRequestRangeBuilder().setCountOnly(true);
                case REQUEST_PUT -> op.getRequestPutBuilder().setPrevKv(false);
                case REQUEST_DELETE_RANGE -> op.getRequestDeleteRangeBuilder().setPrevKv(false);
                case REQUEST_TXN -> omitResults(op.getRequestTxnBuilder());
                case REQUEST_NOT_SET -> {}
            }
        }
    }

    void grant(long lease, long ttlSeconds) {
        var request = Requests.grant(lease, ttlSeconds);
        once(Status.Code.FAILED_PRECONDITION, () -> leases().leaseGrant(request));
    }

    /** Renews the lease until {@link #stopRenewing}. If it expires anyway, the data differ from the other server's. */
    void keepAlive(long lease) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        renewals.scheduleWithFixedDelay(
                () -> ClientCalls.futureUnaryCall(
                        channel.newCall(
                                LeaseGrpc.getLeaseKeepAliveMethod(),
                                CallOptions.DEFAULT.withDeadlineAfter(5, TimeUnit.SECONDS)),
                        request),
                0,
                200,
                TimeUnit.MILLISECONDS);
    }

    void stopRenewing() {
        renewals.shutdownNow();
    }

    void awaitExpiry(long lease) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        long start = System.nanoTime();
        while (retry(() -> leases().leaseTimeToLive(request)).getGrantedTTL() > 0) {
            assertThat(Duration.ofNanos(System.nanoTime() - start))
                    .as("wait for expiry")
                    .isLessThan(TIMEOUT);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
        }
    }

    void revoke(long lease) {
        var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
        once(Status.Code.NOT_FOUND, () -> leases().leaseRevoke(request));
    }

    void compact(long revision) {
        once(Status.Code.OUT_OF_RANGE, () -> kv().compact(Requests.compact(revision, false)));
    }

    /** Returns the current revision, once the member has caught up. */
    long revision() {
        return retry(() -> kv().range(RangeRequest.newBuilder().setKey(COUNTER).build()))
                .getHeader()
                .getRevision();
    }

    int hash() {
        return retry(() -> TestClient.of(channel).hash()).getHash();
    }

    /** Returns a checksum of the round's keys at a revision. */
    long list(Round round, long revision) {
        CRC32C checksum = new CRC32C();
        var request = RangeRequest.newBuilder()
                .setKey(round.start())
                .setRangeEnd(round.end())
                .setRevision(revision)
                .setLimit(4L * round.keysPerPage());
        while (true) {
            RangeResponse page = retry(() -> kv().range(request.build()));
            page.getKvsList().forEach(kv -> checksum.update(kv.toByteArray()));
            if (!page.getMore()) {
                return checksum.getValue();
            }
            request.setKey(page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1])));
        }
    }

    /** Completes with a checksum of all events from now until each key of the round is deleted. */
    CompletableFuture<Long> watch(Round round, boolean prevKv, boolean fragment) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        var create = WatchCreateRequest.newBuilder()
                .setKey(round.start())
                .setRangeEnd(round.end())
                .setStartRevision(revision() + 1)
                .setFragment(fragment)
                .setPrevKv(prevKv);
        WatchGrpc.newStub(channel)
                .watch(new StreamObserver<>() {
                    private final CRC32C checksum = new CRC32C();
                    private int deleted;

                    @Override
                    public void onNext(WatchResponse response) {
                        for (var event : response.getEventsList()) {
                            checksum.update(event.toByteArray());
                            deleted += event.getKv().getVersion() == 0 ? 1 : 0;
                        }
                        if (response.getCanceled()) {
                            onError(new AssertionError("watch canceled: " + response));
                        } else if (deleted >= round.keys()) {
                            result.complete(checksum.getValue());
                        }
                    }

                    @Override
                    public void onError(Throwable failure) {
                        result.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {
                        onError(new AssertionError("watch stream closed"));
                    }
                })
                .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
        return result;
    }

    private KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT);
    }

    private LeaseGrpc.LeaseBlockingStub leases() {
        return LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT);
    }

    /** @param repeated the error that shows that an earlier attempt took effect */
    private void once(Status.Code repeated, Supplier<?> call) {
        try {
            retry(call);
        } catch (StatusRuntimeException failure) {
            assertThat(failure.getStatus().getCode()).as(failure.getMessage()).isEqualTo(repeated);
        }
    }

    private <T> T retry(Supplier<T> call) {
        long start = System.nanoTime();
        while (true) {
            try {
                return call.get();
            } catch (StatusRuntimeException failure) {
                String message = String.valueOf(failure.getMessage());
                boolean retryable = failure.getStatus().getCode() == Status.Code.UNAVAILABLE
                        || message.contains("context deadline exceeded")
                        || message.contains("not a primary lessor")
                        || message.contains("too many requests");
                if (!retryable || !member.isAlive() || System.nanoTime() - start > TIMEOUT.toNanos()) {
                    throw failure;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }
    }

    @Override
    public void close() {
        stopRenewing();
        channel.shutdownNow();
    }
}
