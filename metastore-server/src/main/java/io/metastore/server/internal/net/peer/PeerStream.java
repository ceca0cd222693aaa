package io.metastore.server.internal.net.peer;

import io.grpc.Status;

/** One outbound connection to a peer. Thread-safe, except that callers serialize {@link #send} and {@link #close}. */
interface PeerStream {
    int CONNECT_TIMEOUT_MILLIS = 2000;

    /** Receives a stream's events on the event loop, never from within a call to the stream. */
    interface Events {
        /** The peer accepted the handshake. */
        void opened();

        /** Bytes arrived, possibly only part of a message. */
        void progressed();

        void answered(long id, byte[] body);

        void failed(long id, PeerException cause);

        /** The stream is closed; {@code refused} if the address refused or closed the connection without a response. */
        void closed(Status status, boolean refused);
    }

    /** Queues a request on a stream that has opened. */
    void send(long id, String method, byte[] body);

    /** Whether no requests are queued in this process. */
    boolean isDrained();

    void close();
}
