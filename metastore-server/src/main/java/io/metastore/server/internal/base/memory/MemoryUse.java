package io.metastore.server.internal.base.memory;

/** A purpose for which clients make a member hold memory. */
public enum MemoryUse {
    /** Calls that end by themselves. */
    CALLS(Kind.RESIDENT, 7),
    /** Received bytes that no call has consumed yet. */
    BUFFERED_INPUT(Kind.RESIDENT, 6),
    /** Watches and their streams. */
    WATCHES(Kind.WAITING, 7),
    /** Calls that wait for a lock or an election. */
    LOCKS(Kind.WAITING, 4),
    KEEP_ALIVES(Kind.RENEWING, 2),
    LEASES(Kind.RESIDENT, 4),
    TOKENS(Kind.RESIDENT, 1),
    USERS_AND_ROLES(Kind.RESIDENT, 2),
    REQUESTS(Kind.INBOUND, 6),
    /** The objects that the operations of transactions become. */
    OPERATIONS(Kind.INBOUND, 6),
    LARGE_RESPONSES(Kind.OUTBOUND, 10),
    RESPONSES(Kind.OUTBOUND, 8),
    /** Held for minutes, so it is apart from the memory that is guaranteed to reads. */
    SNAPSHOTS(Kind.OUTBOUND, 8),
    /** An observer, or a call for the leader, holds this while it reads the leader, so it is apart from the memory that this read needs. */
    OBSERVERS(Kind.OUTBOUND, 4),
    EVENTS(Kind.OUTBOUND, 6);

    /** A group of memory uses that share one limit. */
    enum Kind {
        /** Heap that is held for as long as a client likes, so waiting for it is pointless. */
        RESIDENT(8),
        /** Resident heap of calls that wait for events. It is apart, so that they never take the room of other calls. */
        WAITING(8),
        /** Resident heap of keep-alive streams. It is apart, so that no other use can make leases expire. */
        RENEWING(2),
        INBOUND(6),
        /** Direct buffers for responses. The limit leaves some direct memory for peers and small calls. */
        OUTBOUND(10);

        final int sixteenths;

        Kind(int sixteenths) {
            this.sixteenths = sixteenths;
        }
    }

    final Kind kind;

    /** The limit, in sixteenths of the {@link MemoryAccount}. It keeps one use from starving the others. */
    final int sixteenths;

    MemoryUse(Kind kind, int sixteenths) {
        this.kind = kind;
        this.sixteenths = sixteenths;
    }
}
