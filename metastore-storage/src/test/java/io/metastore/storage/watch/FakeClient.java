package io.metastore.storage.watch;

import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** A watch client that reads only as many replies as the test allows, and records them. */
final class FakeClient implements WatchSubscriber {
    private final Executor lane;
    private final List<WatchResponse> written = new ArrayList<>();
    private final List<WatchResponse> received = new ArrayList<>();
    private StreamWatches stream;
    private long mayRead = Long.MAX_VALUE;
    private int taken;
    private int writes;

    FakeClient(Executor lane) {
        this.lane = lane;
    }

    FakeClient connect(WatchHub hub) {
        stream = hub.open(this, WatchGuard.OPEN);
        return this;
    }

    FakeClient connect(WatchHub hub, WatchGuard guard) {
        stream = hub.open(this, guard);
        return this;
    }

    StreamWatches stream() {
        return stream;
    }

    void create(WatchCreateRequest.Builder request) {
        stream.create(request.build());
    }

    FakeClient stopsReading() {
        mayRead = 0;
        return this;
    }

    /** Accepts this many more responses, which arrive when the stream's executor next runs. */
    void reads(long responses) {
        mayRead = responses;
        lane.execute(stream::drain);
    }

    @Override
    public Executor lane() {
        return lane;
    }

    @Override
    public boolean isReady() {
        return mayRead > 0;
    }

    @Override
    public void write(WatchReply reply) {
        if (mayRead <= 0) {
            throw new AssertionError("written to a client that is not ready");
        }
        mayRead--;
        writes++;
        reply.forEachResponse(response -> written.add(decode(response)));
    }

    @Override
    public void flush() {
        received.addAll(written);
        written.clear();
    }

    static WatchResponse decode(WatchReply reply) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            reply.writeTo(bytes);
            if (bytes.size() != reply.size()) {
                throw new AssertionError("declared size " + reply.size() + ", was " + bytes.size());
            }
            return WatchResponse.parseFrom(bytes.toByteArray()).toBuilder()
                    .setHeader(ResponseHeader.newBuilder().setRevision(reply.headerRevision()))
                    .build();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** The number of replies written. A reply of several live revisions makes several responses. */
    int writes() {
        return writes;
    }

    List<WatchResponse> received() {
        return received;
    }

    /** The responses received since the last call. */
    List<WatchResponse> newResponses() {
        List<WatchResponse> unread = List.copyOf(received.subList(taken, received.size()));
        taken = received.size();
        return unread;
    }

    List<Event> eventsOf(long watchId) {
        return received.stream()
                .filter(response -> response.getWatchId() == watchId)
                .flatMap(response -> response.getEventsList().stream())
                .toList();
    }
}
