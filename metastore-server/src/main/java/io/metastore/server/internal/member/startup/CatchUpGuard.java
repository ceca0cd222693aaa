package io.metastore.server.internal.member.startup;

import io.metastore.raft.EntryTooLarge;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftStartException;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.memory.CapacityCheck;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Fails the start of a member that receives, or would replay, a log entry that is too large for its heap. The cluster limits requests to
 * a member's memory only after that member has caught up. Thread-safe.
 */
final class CatchUpGuard {
    /** Replaying an entry copies it about six times. Admitting one needs far more, for the requests beside it. */
    private static final int REPLAY_HEAP_BYTES_PER_BYTE = 7;

    private final MemoryBudget budget;
    private final long budgetBytes;
    private final CompletableFuture<String> refusal = new CompletableFuture<>();
    private boolean disarmed;

    CatchUpGuard(ServerConfig config) {
        this.budget = MemoryBudget.of(config);
        this.budgetBytes = config.memoryBudgetBytes();
    }

    /** Completes when a message has been refused. */
    CompletableFuture<?> refusal() {
        return refusal;
    }

    void check() throws StartException {
        if (refusal.isDone()) {
            throw new StartException(refusal.join());
        }
    }

    /** Lets all further messages pass, unless one has been refused. */
    synchronized void disarm() throws StartException {
        check();
        disarmed = true;
    }

    private synchronized boolean refuses(String reason) {
        if (!disarmed) {
            refusal.complete(reason);
        }
        return !disarmed;
    }

    /** Whether an entry of the member's own log fits, given the stored state. */
    boolean canReplay(int entryBytes, StateMachine state, long memberId) {
        return entryBytes <= budget.heapBytes() / REPLAY_HEAP_BYTES_PER_BYTE
                || !CapacityCheck.mayReceiveLargerRequests(state, memberId, budget);
    }

    /** Names the budget if Raft's start has failed on a large entry. */
    void explain(RaftStartException failure) throws StartException {
        if (failure.getCause() instanceof EntryTooLarge entry) {
            throw new StartException(CapacityCheck.describeEntry(entry.bytes(), budget, budgetBytes), failure);
        }
    }

    /** Returns the transport for Raft, given the stored state. */
    PeerTransport inFrontOf(PeerTransport peers, StateMachine state, long memberId) {
        if (!CapacityCheck.mayReceiveLargerRequests(state, memberId, budget)) {
            return peers;
        }
        return new PeerTransport() {
            @Override
            public AutoCloseable listen(long self, Service service) throws IOException {
                return peers.listen(self, new GuardedService(service));
            }

            @Override
            public Client connect(long self) {
                return peers.connect(self);
            }

            @Override
            public boolean hasOwnThreads() {
                return peers.hasOwnThreads();
            }

            @Override
            public Optional<ScheduledExecutorService> eventLoop() {
                return peers.eventLoop();
            }
        };
    }

    private final class GuardedService implements PeerTransport.Service {
        private final PeerTransport.Service raft;

        GuardedService(PeerTransport.Service raft) {
            this.raft = raft;
        }

        @Override
        public void handle(String from, String method, byte[] body, PeerTransport.Reply reply) {
            Optional<String> reason = CapacityCheck.shortageForMessage(body.length, budget, budgetBytes);
            if (reason.isPresent() && refuses(reason.get())) {
                reply.failed(new IOException(reason.get()));
            } else {
                raft.handle(from, method, body, reply);
            }
        }

        @Override
        public void disconnected(String from) {
            raft.disconnected(from);
        }

        @Override
        public void memberUp(long member) {
            raft.memberUp(member);
        }

        @Override
        public void memberDown(long member) {
            raft.memberDown(member);
        }
    }
}
