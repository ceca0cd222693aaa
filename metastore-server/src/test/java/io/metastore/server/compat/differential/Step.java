package io.metastore.server.compat.differential;

import io.metastore.api.rpc.WatchCreateRequest;

/** An action to run on both servers. */
sealed interface Step {

    record Call(Rpc rpc) implements Step {
        @Override
        public String toString() {
            return rpc.toString();
        }
    }

    /** An HTTP GET on the client port, as a health probe sends it. */
    record Http(String path) implements Step {}

    record OpenStream(boolean hasLeader) implements Step {}

    /** {@code stream} is an index into the open streams. */
    record CreateWatch(int stream, WatchCreateRequest request) implements Step {
        @Override
        public String toString() {
            return "CreateWatch stream " + stream + " "
                    + Rpc.abbreviate(request.toString().replace('\n', ' '));
        }
    }

    record CancelWatch(int stream, long watchId) implements Step {}

    /** A watch request with nothing in it, which a server ignores. */
    record EmptyWatchRequest(int stream) implements Step {}

    record HalfCloseStream(int stream) implements Step {}

    record CloseStream(int stream) implements Step {}

    /** A scenario of several calls, with waits between them. */
    record Play(Episode episode) implements Step {}

    enum Episode {
        /** A lease expires. Both sides must delete its keys in one revision, and not early. */
        LEASE_EXPIRES,
        /** An idle period in which watchers that requested progress notifications receive them. */
        QUIET,
        /** A history too large for one response, watched with and without fragments. */
        FRAGMENTS,
        /** The server chooses the id of a lease. */
        SERVER_CHOSEN_LEASE,
        /** All alarms are listed and disarmed. */
        DISARM,
        /** Both servers are killed, or stopped, and started again. */
        RESTART,
    }
}
