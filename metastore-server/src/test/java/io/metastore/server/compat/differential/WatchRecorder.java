package io.metastore.server.compat.differential;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Records one watch stream on one side. Written by gRPC's thread and read by the run, under this object's monitor. */
final class WatchRecorder implements ClientResponseObserver<WatchRequest, WatchResponse> {

    private static final long EVERY_WATCHER = -1;

    private final Queue<WatchCreateRequest> pendingCreates = new ArrayDeque<>();
    private final List<WatchResponse> createResponses = new ArrayList<>();
    private final List<Recording> recordings = new ArrayList<>();
    private final Map<Long, Recording> open = new HashMap<>();
    private long streamProgressRevision;
    private @Nullable Status end;
    private @Nullable String violation;
    private ClientCallStreamObserver<WatchRequest> requests;

    @SuppressWarnings("NullAway.Init") // beforeStart sets the field before any use
    private WatchRecorder() {}

    static WatchRecorder open(Side side, boolean hasLeader) {
        WatchRecorder recorder = new WatchRecorder();
        WatchGrpc.WatchStub stub = WatchGrpc.newStub(side.channel()).withWaitForReady();
        if (hasLeader) {
            Metadata headers = new Metadata();
            headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
            stub = stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
        }
        stub.watch(recorder);
        return recorder;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
        requests = stream;
    }

    synchronized void create(WatchCreateRequest request) {
        pendingCreates.add(request);
        send(WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    synchronized void cancel(long watchId) {
        send(WatchRequest.newBuilder()
                .setCancelRequest(
                        io.metastore.api.rpc.WatchCancelRequest.newBuilder().setWatchId(watchId))
                .build());
    }

    synchronized void requestProgress() {
        send(WatchRequest.newBuilder()
                .setProgressRequest(io.metastore.api.rpc.WatchProgressRequest.getDefaultInstance())
                .build());
    }

    synchronized void sendNothing() {
        send(WatchRequest.getDefaultInstance());
    }

    synchronized void halfClose() {
        requests.onCompleted();
    }

    synchronized void close() {
        requests.cancel("the run is done with this stream", null);
    }

    @Override
    public synchronized void onNext(WatchResponse response) {
        record(response);
        notifyAll();
    }

    @Override
    public synchronized void onError(Throwable failure) {
        end = Status.fromThrowable(failure);
        notifyAll();
    }

    @Override
    public synchronized void onCompleted() {
        end = Status.OK;
        notifyAll();
    }

    /** Returns the create responses, including rejections, in request order. */
    synchronized List<WatchResponse> createResponses() {
        return List.copyOf(createResponses);
    }

    /** Returns all created watches, in order. Hold this object's monitor while reading them. */
    List<Recording> recordings() {
        return recordings;
    }

    /** Revision of the newest progress response to the whole stream. */
    synchronized long streamProgressRevision() {
        return streamProgressRevision;
    }

    synchronized @Nullable Status end() {
        return end;
    }

    /** Returns this side's first invariant violation, if any. */
    synchronized @Nullable String violation() {
        return recordings.stream()
                .map(Recording::violation)
                .filter(found -> found != null)
                .findFirst()
                .orElse(violation);
    }

    /** Waits up to the timeout for the condition, rechecking it after each response. */
    synchronized boolean await(Duration bound, Supplier<Boolean> condition) {
        long deadline = System.nanoTime() + bound.toNanos();
        while (!condition.get()) {
            long left = Duration.ofNanos(deadline - System.nanoTime()).toMillis();
            if (left <= 0) {
                return false;
            }
            try {
                wait(left);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return true;
    }

    private void send(WatchRequest request) {
        if (end == null) {
            requests.onNext(request);
        }
    }

    private void record(WatchResponse response) {
        long id = response.getWatchId();
        if (response.getCreated()) {
            recordCreated(response);
            return;
        }
        Recording recording = open.get(id);
        if (id == EVERY_WATCHER && !response.getCanceled() && response.getEventsCount() == 0) {
            streamProgressRevision = response.getHeader().getRevision();
            open.values().stream().filter(each -> each.cancels().isEmpty()).forEach(each -> each.progress(response));
        } else if (recording == null) {
            note("a response for an unknown watch: " + response);
        } else if (response.getCanceled()) {
            recording.canceled(response);
        } else if (response.getEventsCount() == 0) {
            recording.periodicProgress(response);
        } else {
            recording.events(response);
        }
    }

    private void recordCreated(WatchResponse response) {
        WatchCreateRequest request = pendingCreates.poll();
        createResponses.add(response);
        if (request == null) {
            note("a created response without a request: " + response);
            return;
        }
        if (response.getEventsCount() > 0) {
            note("a created response with events: " + response);
        }
        if (!response.getCanceled()) {
            Recording recording = new Recording(request, response);
            recordings.add(recording);
            open.put(response.getWatchId(), recording);
        }
    }

    private void note(String found) {
        if (violation == null) {
            violation = found;
        }
    }
}
