package io.metastore.server.process.faults;

/** The calls that may fail in a round. */
enum ErrorPolicy {
    /** Any call may fail, as on most mutants. The round runs no {@link SessionClients}. */
    ANY,
    /** Calls may fail during any fault or election, as on etcd. */
    DURING_FAULTS,
    /** Calls may fail only on a member that a fault hits or leaves without a quorum. */
    WITHOUT_QUORUM,
}
