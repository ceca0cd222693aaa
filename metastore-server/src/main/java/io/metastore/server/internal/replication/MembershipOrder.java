package io.metastore.server.internal.replication;

import io.metastore.api.EtcdError;
import io.metastore.raft.Leadership;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.storage.state.Command;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets the leader append one membership change at a time, so that it checks each against all earlier ones. The check cannot
 * be part of applying the entry, because a stored log must apply as it did when it was written. Thread-safe.
 *
 * <p>The removal of a voter also waits until Raft has dropped the previously removed one.
 */
public class MembershipOrder {
    /** The leader's check of a change against its current state. */
    public interface Rule {
        /** Whether an earlier change must complete first. */
        boolean postpones(Command change);

        @Nullable
        EtcdError refusal(Command change);
    }

    private record InFlight(List<Command> entry, long term) {}

    private volatile @Nullable Rule rule;
    private volatile @Nullable InFlight inFlight;

    /** Changes wait until the rule is set. */
    public void checkWith(Rule only) {
        rule = only;
    }

    static boolean hasChange(List<Command> entry) {
        for (int i = 0; i < entry.size(); i++) {
            if (isChange(entry.get(i))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isChange(Command command) {
        return command instanceof Command.AddMember
                || command instanceof Command.PromoteMember
                || command instanceof Command.RemoveMember;
    }

    /**
     * Returns null if the leader may append an entry that has a change, in the given term only. Its proposer repeats an entry
     * that is refused as busy.
     */
    public @Nullable PeerException refusal(List<Command> entry, Leadership leader) {
        List<Command> changes = entry.stream().filter(MembershipOrder::isChange).toList();
        if (changes.size() > 1) {
            return refused(EtcdError.UNHEALTHY); // each change needs an entry of its own
        }
        Rule check = rule;
        InFlight claim = new InFlight(entry, leader.term());
        if (check == null || !leader.ready() || !takeTurn(claim)) {
            return busy();
        }
        boolean postponed = check.postpones(changes.get(0));
        EtcdError error = postponed ? null : check.refusal(changes.get(0));
        if (!postponed && error == null) {
            return null;
        }
        ended(entry);
        return error == null ? busy() : refused(error);
    }

    /** A ready leader has applied all changes of earlier terms. */
    private synchronized boolean takeTurn(InFlight claim) {
        InFlight earlier = inFlight;
        if (earlier != null && earlier.term >= claim.term) {
            return false;
        }
        inFlight = claim;
        return true;
    }

    /** Whether this is the very list that {@link #refusal} has admitted last. */
    @SuppressWarnings("ReferenceEquality")
    boolean isInFlight(List<Command> entry) {
        InFlight current = inFlight;
        return current != null && current.entry == entry;
    }

    /** Call once the member list shows the entry's effect, or Raft has failed the entry. */
    public synchronized void ended(List<Command> entry) {
        if (isInFlight(entry)) {
            inFlight = null;
        }
    }

    private static PeerException busy() {
        return new PeerException(PeerException.Kind.BUSY, "another membership change is in flight");
    }

    private static PeerException refused(EtcdError error) {
        return new PeerException(PeerException.Kind.ETCD_ERROR, error.name());
    }
}
