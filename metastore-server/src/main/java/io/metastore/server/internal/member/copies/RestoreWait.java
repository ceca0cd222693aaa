package io.metastore.server.internal.member.copies;

import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.member.timeline.RelatedClusters;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps a restored member from its first start while the cluster of its snapshot can still accept writes. Clients list the
 * members of both, and would write to either. The member has changed no file yet, so it starts once the old ones have stopped.
 *
 * <p>It does no I/O and reads no clock. Thread-safe.
 *
 * @param stored as for {@link Placement}
 * @param run the step that follows the wait
 * @param process a random number other than 0
 */
public record RestoreWait(MemberReport stored, BootstrapStep run, long process) implements PollLoop.Rules {
    /** The first step. */
    public BootstrapStep open() {
        return stored.former().isEmpty() ? run : poll(List.of(), "");
    }

    @Override
    public BootstrapStep polled(Map<URI, MemberReport> responses, long now) {
        List<MemberReport> old = responses.entrySet().stream()
                .filter(peer ->
                        PeerUrls.overlap(List.of(peer.getKey()), peer.getValue().urls()))
                .map(Map.Entry::getValue)
                .filter(peer ->
                        !stored.hasTimelineOf(peer) && !peer.provisional() && RelatedClusters.succeeds(stored, peer))
                .toList();
        Set<Long> running = old.stream().map(MemberReport::id).collect(Collectors.toSet());
        // A quorum without a leader will soon have one.
        Optional<MemberReport> writable = old.stream()
                .filter(peer -> peer.serving()
                        || peer.voters().stream()
                                        .filter(voter -> running.contains(voter.id()))
                                        .count()
                                > peer.voters().size() / 2)
                .findFirst();
        // If the member that this server would replace still responds at its URL, this server is a copy.
        if (writable.isEmpty() || old.stream().anyMatch(peer -> PeerUrls.overlap(peer.urls(), stored.urls()))) {
            return run;
        }
        return poll(
                writable.get().members(),
                "the cluster of the snapshot still runs at "
                        + old.stream()
                                .flatMap(peer -> peer.urls().stream())
                                .distinct()
                                .toList()
                        + ". Stop those members. To run a copy beside them, restore it with other --initial-advertise-peer-urls");
    }

    private Poll poll(List<Member> listed, String reason) {
        return Poll.of(MemberLists.urlsOf(MemberLists.union(stored.former(), listed)), reason);
    }

    /** A playbook may restore the next machine only once this one accepts connections. */
    @Override
    public boolean awaitsQuorum(Collection<MemberReport> responses) {
        return true;
    }

    @Override
    public Duration pause(Duration electionTimeout) {
        return electionTimeout;
    }

    @Override
    public MemberReport describe(long now) {
        return stored.with(message -> message.clearMembers().setStartingProcess(process));
    }

    @Override
    public void called(List<URI> urls, long now) {
        // Once this member runs, RelatedClusters sees the callers.
    }
}
