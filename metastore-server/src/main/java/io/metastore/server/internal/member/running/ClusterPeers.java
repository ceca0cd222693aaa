package io.metastore.server.internal.member.running;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.member.founding.JoinRequests;
import io.metastore.server.internal.member.peers.ClusterKeyFile;
import io.metastore.server.internal.member.peers.PeerPort;
import io.metastore.server.internal.member.timeline.TimelineDriver;
import io.metastore.server.internal.net.peer.ClusterView;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerHeaders;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the peer network in sync with the member list. */
public final class ClusterPeers {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterPeers.class);

    private static final int MAX_INDEX_WAITS = 5_000;

    private ClusterPeers() {}

    /**
     * Listens for peers, and connects to them.
     *
     * @param blocking looks up the names in certificates and stores peer URLs
     * @param caughtUp completes when the member list is current. Until then it can be older than the stored peer URLs,
     *     so both are dialed and the stored ones are kept
     * @throws IOException if an address cannot be bound, or the certificate files are unusable
     */
    public static PeerNetwork start(
            ServerConfig config,
            Bootstrap bootstrap,
            Seat seat,
            boolean forced,
            StateMachine state,
            PeerDialer dialer,
            Executor blocking,
            String threadPrefix,
            CompletableFuture<Void> caughtUp,
            RunningDriver exits,
            JoinRequests joins)
            throws IOException {
        long self = seat.identity().memberId();
        MemberStore members = state.members();
        TimelineDriver timeline = exits.timeline();
        PeerUrlFile file = PeerUrlFile.in(config.dataDir(), seat.identity());
        List<Member> stored = forced ? List.of() : file.members();
        // The flags of a forced cluster may still name the old one.
        List<Member> contacts =
                timeline.isForced() || !seat.former().isEmpty() ? stored : contactsOf(bootstrap, stored);
        // If m3 joins m1 after m1 has dropped m2 by a force, m3 replays a list that has m2. It must not dial m2, which
        // may run on as another cluster.
        boolean joining = exits.isJoining() && contacts.stream().anyMatch(contact -> contact.id() != self);
        BooleanSupplier listIsOwn = () -> caughtUp.isDone()
                || !(joining
                        || timeline.precedesForce()
                        || (!timeline.isRestored()
                                && seat.former().stream().anyMatch(member -> !members.wasRemoved(member.id()))));

        // The list can lag behind the log until the member has caught up. The flags may name members that are long
        // gone.
        List<Member> expected = stored.isEmpty() ? contacts : stored;
        BooleanSupplier alone = () -> members.members().stream().allMatch(member -> member.id() == self)
                && (caughtUp.isDone()
                        || (!exits.dataLoss().hadOthersInLog()
                                && expected.stream()
                                        .allMatch(peer -> peer.id() == self || members.wasRemoved(peer.id()))));
        View view = new View(
                state,
                seat,
                listIsOwn,
                alone,
                () -> caughtUp.isDone() ? List.of() : stored,
                file.index(),
                exits,
                joins);
        PeerNetwork network = PeerPort.listen(
                config,
                seat.identity(),
                seat.announced(),
                dialer,
                new ClusterKeyFile(config.dataDir()).open(forced),
                blocking,
                threadPrefix,
                exits.machine()::reportedRemoved,
                view);
        // A force that fails must leave the file as it is.
        file.update(contacts, members.removed(), file.former());
        // A copy of the only voter m1 must not dial the learner m2, which would follow it.
        BooleanSupplier displaced = () ->
                caughtUp.isDone() ? seat.isDisplacedIn(members.members()) : seat.place() instanceof Seat.Displaced;
        for (Member contact : contacts) {
            if (contact.id() != self && !displaced.getAsBoolean()) {
                network.suggest(contact.id(), PeerUrls.of(contact));
            }
        }
        Object lock = new Object();
        LongConsumer sync = changeIndex -> {
            synchronized (lock) { // the apply thread and the starting thread both get here
                if (!listIsOwn.getAsBoolean()) {
                    return;
                }
                List<Member> possiblyNewer = caughtUp.isDone() ? List.of() : stored;
                if (!displaced.getAsBoolean()) {
                    syncMembers(network, members, possiblyNewer);
                }
                // Until it has caught up, the list is a mix of the stored and the replayed one.
                LongSupplier index =
                        possiblyNewer.isEmpty() && caughtUp.isDone() ? () -> awaitApplied(state, changeIndex) : () -> 0;
                storeLater(file, members, possiblyNewer, seat.former(), index, blocking);
            }
        };
        members.onChange(
                () -> sync.accept(state.appliedIndex() + 1)); // the index advances after the listeners have run
        var _ = caughtUp.thenRun(() -> {
            sync.accept(0);
            network.endSuggestions(id -> members.find(id).isPresent() || members.wasRemoved(id));
        });
        return network;
    }

    /** The stored peers replace an initial member's flags, which still name removed members and former URLs. */
    public static List<Member> contactsOf(Bootstrap bootstrap, List<Member> stored) {
        List<Member> contacts =
                new ArrayList<>(stored.isEmpty() || bootstrap.founders().isEmpty() ? bootstrap.contacts() : List.of());
        contacts.addAll(stored); // last, so that their URLs win
        return contacts;
    }

    /** Returns the index of the batch or snapshot that has just changed the member list, which its thread is about to publish. */
    private static long awaitApplied(StateMachine state, long atLeast) {
        for (int waits = 0; waits < MAX_INDEX_WAITS && state.appliedIndex() < atLeast; waits++) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        return state.appliedIndex();
    }

    private static void storeLater(
            PeerUrlFile file,
            MemberStore members,
            List<Member> overrides,
            List<Member> former,
            LongSupplier index,
            Executor blocking) {
        try {
            blocking.execute(() -> {
                long included = index.getAsLong(); // first, so that the list includes it
                file.update(
                        MemberLists.union(PeerUrlFile.withVotes(members.members()), overrides),
                        members.removed(),
                        former,
                        included);
            });
        } catch (RejectedExecutionException busyOrClosing) {
            LOG.debug("postponed storing the peer URLs until the next change or restart", busyOrClosing);
        }
    }

    private static void syncMembers(PeerNetwork network, MemberStore members, List<Member> alternatives) {
        Map<Long, List<URI>> urls = new HashMap<>();
        for (Member member : members.members()) {
            urls.put(member.id(), PeerUrls.of(member));
        }
        for (Member member : alternatives) {
            urls.computeIfPresent(member.id(), (id, listed) -> MemberLists.union(listed, PeerUrls.of(member)));
        }
        network.setMembers(urls);
    }

    private record View(
            StateMachine state,
            Seat seat,
            BooleanSupplier listIsOwn,
            BooleanSupplier alone,
            Supplier<List<Member>> possiblyNewer,
            long storedIndex,
            RunningDriver exits,
            JoinRequests joins)
            implements ClusterView {

        @Override
        public List<URI> urlsOf(long member) {
            List<URI> listed = listedUrls(member);
            List<Member> stored = possiblyNewer.get().stream()
                    .filter(one -> one.id() == member)
                    .toList();
            return listed.isEmpty() ? listed : MemberLists.union(listed, MemberLists.urlsOf(stored));
        }

        @Override
        public long storedIndexOf(long member, URI url) {
            boolean stored = possiblyNewer.get().stream()
                    .anyMatch(one -> one.id() == member && PeerUrls.of(one).contains(url));
            return stored ? storedIndex : 0;
        }

        private List<URI> listedUrls(long member) {
            return listIsOwn.getAsBoolean()
                    ? state.members().find(member).map(PeerUrls::of).orElse(List.of())
                    : List.of();
        }

        @Override
        public long appliedIndex() {
            return state.appliedIndex();
        }

        @Override
        public boolean acceptsPeers(PeerHeaders caller) {
            exits.machine().dialed(caller);
            return true;
        }

        @Override
        public List<URI> updatedUrls() {
            return exits.machine().furtherUrls(listedUrls(seat.identity().memberId()));
        }

        @Override
        public boolean isAlone() {
            return alone.getAsBoolean();
        }

        @Override
        public boolean wasRemoved(long member) {
            return state.members().wasRemoved(member);
        }

        @Override
        public boolean wasDropped(long member) {
            return seat.former().stream().anyMatch(one -> one.id() == member);
        }

        @Override
        public MembersResponse members() {
            return exits.machine().respond();
        }

        @Override
        public CompletableFuture<MembersResponse> answer(MembersRequest request, boolean verified) {
            metOtherCluster(PeerPort.callerOf(request));
            return joins.answer(request, verified, this::members);
        }

        @Override
        public @Nullable TimelineClaim timeline() {
            return exits.timeline().claimForHandshake();
        }

        @Override
        public String nameOf(long member) {
            return state.members().find(member).map(Member::name).orElse("");
        }

        @Override
        public boolean hasServed(long member) {
            return state.members().find(member).filter(Bootstrap::hasRun).isPresent();
        }

        @Override
        public boolean remembersServing(long reporter) {
            return exits.dataLoss().isRemembered(reporter);
        }

        @Override
        public void servedInOtherTimeline(long reporter) {
            exits.dataLoss().servedInOtherTimeline(reporter);
        }

        @Override
        public void metOtherCluster(List<URI> urls) {
            exits.machine().metOtherCluster(urls);
        }
    }
}
