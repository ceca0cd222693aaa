package io.metastore.server.internal.features.standby.following;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.WatchResponse;
import java.io.IOException;
import java.util.function.Consumer;

/** Reads a marshaled watch response one event at a time. Decoded at once, a large delete takes ten times its size. */
final class EventBatch {
    private EventBatch() {}

    /** Visits the events in order, and returns the other fields. */
    static WatchResponse read(byte[] response, Consumer<Event> visitor) throws IOException {
        WatchResponse.Builder rest = WatchResponse.newBuilder();
        CodedInputStream in = CodedInputStream.newInstance(response);
        while (!in.isAtEnd()) {
            int start = in.getTotalBytesRead();
            int tag = in.readTag();
            if (WireFormat.getTagFieldNumber(tag) == WatchResponse.EVENTS_FIELD_NUMBER) {
                int outer = in.pushLimit(in.readRawVarint32());
                visitor.accept(Event.parseFrom(in));
                in.popLimit(outer);
            } else {
                in.skipField(tag);
                rest.mergeFrom(response, start, in.getTotalBytesRead() - start);
            }
        }
        return rest.build();
    }
}
