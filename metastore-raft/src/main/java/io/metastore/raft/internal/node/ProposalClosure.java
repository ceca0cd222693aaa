package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Adapts a {@link Proposal} to jraft. Completes once: applied, rejected or with an unknown outcome. */
public final class ProposalClosure extends AtomicBoolean implements Closure {

    private static final long serialVersionUID = 1L;

    private final transient Proposal proposal;
    private final transient AtomicLong inFlightBytes;
    private final int bytes;

    public ProposalClosure(Proposal proposal, int bytes, AtomicLong inFlightBytes) {
        this.proposal = proposal;
        this.bytes = bytes;
        this.inFlightBytes = inFlightBytes;
    }

    /** Claims the closure's proposal for apply, if it is still pending. */
    static @Nullable Proposal claim(@Nullable Closure done) {
        return done instanceof ProposalClosure closure && closure.end() ? closure.proposal : null;
    }

    public void fail(RaftException why) {
        if (end()) {
            proposal.failed(why);
        }
    }

    /** Releases in-flight capacity before the response, so that the proposer can reuse it. */
    private boolean end() {
        if (!compareAndSet(false, true)) {
            return false;
        }
        inFlightBytes.addAndGet(-bytes);
        return true;
    }

    @Override
    public void run(Status status) {
        if (status.isOk()) {
            return; // the state machine has responded
        }
        fail(new RaftException.OutcomeUnknown(status.toString()));
    }
}
