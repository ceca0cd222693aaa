package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** jraft's view of a {@link Proposal}. Ends once: applied, refused, or with nobody knowing. */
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

    /** The proposal behind jraft's closure, if it is still waited for; from now on it can only be applied. */
    static @Nullable Proposal claim(@Nullable Closure done) {
        return done instanceof ProposalClosure closure && closure.end() ? closure.proposal : null;
    }

    public void fail(RaftException why) {
        if (end()) {
            proposal.failed(why);
        }
    }

    /** Makes room for other proposals: who is answered finds it made. */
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
            return; // the state machine has answered
        }
        RaftException.Reason refusal = refusalOf(status);
        fail(
                refusal == null
                        ? new RaftException.OutcomeUnknown(status.toString())
                        : new RaftException.Refused(refusal, status.getErrorMsg()));
    }

    /**
     * Why nothing was appended; null where something may have been. What was appended before the lead was lost fails with the same
     * code as what comes after that, and in other words.
     */
    private static RaftException.@Nullable Reason refusalOf(Status status) {
        String message = String.valueOf(status.getErrorMsg());
        if (status.getRaftError() == RaftError.EBUSY) {
            return message.contains("transferring") ? RaftException.Reason.NOT_LEADER : RaftException.Reason.BUSY;
        }
        return message.equals("Is not leader.") ? RaftException.Reason.NOT_LEADER : null;
    }
}
