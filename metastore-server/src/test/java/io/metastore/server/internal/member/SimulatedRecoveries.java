package io.metastore.server.internal.member;

import io.metastore.api.rpc.CompactionRequest;
import io.metastore.raft.internal.storage.VoterMarks;
import io.metastore.raft.internal.storage.VoterMarks.Position;
import io.metastore.raft.internal.storage.VoterMarks.Report;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.etcdimport.ImportCheck;
import io.metastore.server.internal.member.timeline.ForcedCluster;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Applies one seed's sequence of recoveries to three members, while clients write, renew leases and compact. No revision may be
 * given out twice, and no lease may expire before the time that its holder was promised.
 *
 * <p>The state machine, snapshot files, expiry queue and {@link VoterMarks} are real, and so are the rules by which a force, a
 * restore and an import skip revisions. The leader replicates at once.
 */
final class SimulatedRecoveries {
    private static final int STEPS = 40;
    private static final Set<Long> VOTERS = Set.of(1L, 2L, 3L);
    private static final Identity IDENTITY = new Identity(1, 1);
    private static final URI URL = URI.create("http://m1:2380");
    private static final List<Member> MEMBERS = List.of(new Member(1, "m1", List.of(URL.toString()), List.of(), false));

    /** A copy of one member's volume. */
    private record Volume(SimulatedStore.Disk files, Report marks) {}

    private final long seed;
    private final Random random;
    private final Path directory;
    private final List<String> trace = new ArrayList<>();
    private final List<Path> snapshots = new ArrayList<>();
    private final List<Map<Long, Volume>> volumeBackups = new ArrayList<>();
    private final Map<Long, VoterMarks> marks = new TreeMap<>();

    /** By lease, the second until which its holder relies on it. */
    private final Map<Long, Long> promised = new TreeMap<>();

    private SimulatedStore store;
    private long seconds;
    private long highestRevision;

    /** @param directory receives the snapshot files */
    SimulatedRecoveries(long seed, Path directory) {
        this.seed = seed;
        this.random = new Random(seed * 0x9e3779b97f4a7c15L);
        this.directory = directory;
    }

    /** Returns the first violation, with the steps that led to it. */
    Optional<String> run() throws IOException {
        store = open(new SimulatedStore.Disk(null, 0, List.of(new Command.FoundCluster(MEMBERS))));
        try {
            serve();
            for (int i = 0; i < STEPS; i++) {
                step();
                pass(1 + random.nextInt(12));
                put();
            }
            return Optional.empty();
        } catch (AssertionError violation) {
            return Optional.of(violation.getMessage() + ", seed " + seed + "\n" + String.join("\n", trace));
        } finally {
            store.close();
        }
    }

    private void step() throws IOException {
        switch (random.nextInt(17)) {
            case 0, 1 -> grant();
            case 2, 3, 4 -> renewAll();
            case 5, 6 -> snapshots.add(save(random.nextBoolean()));
            case 7, 8 -> copyVolumes();
            case 9 -> compact();
            case 10 -> any(volumeBackups).ifPresent(this::force);
            case 11 -> any(volumeBackups).ifPresent(this::putBack);
            case 12, 13 -> {
                if (!snapshots.isEmpty()) {
                    restore(any(snapshots).orElseThrow());
                }
            }
            case 14 -> keepRevisions();
            case 15 -> loseALateRenewal();
            default -> returnToEtcd();
        }
    }

    // Clients

    private void put() {
        long revision = store.put();
        require(revision > highestRevision, "revision " + revision + " follows " + highestRevision);
        highestRevision = revision;
        heartbeat();
    }

    private void grant() {
        long id = promised.size() + 1L;
        note("lease " + id + " is granted");
        promised.put(id, seconds + store.grant(id));
    }

    private void renewAll() {
        note("the leases are renewed");
        promised.replaceAll((id, until) -> Math.max(until, seconds + store.renew(id)));
    }

    private void pass(int duration) {
        for (int i = 0; i < duration; i++) {
            seconds++;
            for (long id : store.checkpointAndExpire()) {
                require(seconds >= promised.get(id), "lease " + id + " expired before " + promised.get(id) + " s");
            }
        }
    }

    /** As a job does that compacts at the current revision minus a number. */
    private void compact() {
        int kept = 1 + random.nextInt(8);
        note("a job keeps " + kept + " revisions");
        MvccStore keys = store.keys();
        long current = keys.currentRevision();
        long before = keys.compactedRevision();
        keys.gaps()
                .compactionFor(current - kept, current, before)
                .ifPresent(revision -> store.commit(new Command.Compact(
                        CompactionRequest.newBuilder().setRevision(revision).build())));
        long after = keys.compactedRevision();
        require(after == before || keys.gaps().distance(after, current) == kept, "compacted at " + after);
    }

    // Backups

    /** @param withCheckpoints as etcd and release 29b517be write the file */
    private Path save(boolean withCheckpoints) throws IOException {
        Path file = directory.resolve(seed + "-" + seconds + ".db");
        note("saves " + file.getFileName());
        store.save(file, withCheckpoints);
        return file;
    }

    /** Clients write between the copies, so that the later ones remember more of the earlier members. */
    private void copyVolumes() {
        note("volume backup " + volumeBackups.size());
        List<Long> order = new ArrayList<>(marks.keySet());
        Collections.shuffle(order, random);
        Map<Long, Volume> copies = new TreeMap<>();
        for (long member : order) {
            put();
            copies.put(member, new Volume(store.files(), marks.get(member).stored()));
        }
        volumeBackups.add(copies);
    }

    // Recoveries

    /** The copies have a checkpoint, which a renewal clears just before they are used. */
    private void loseALateRenewal() {
        grant();
        pass(30 + random.nextInt(25));
        copyVolumes();
        renewAll();
        Map<Long, Volume> copies = volumeBackups.get(volumeBackups.size() - 1);
        if (random.nextBoolean()) {
            force(copies);
        } else {
            putBack(copies);
        }
        pass(random.nextInt(60));
    }

    private void force(Map<Long, Volume> copies) {
        boolean moved = random.nextBoolean();
        note("forces a volume of backup " + volumeBackups.indexOf(copies) + (moved ? " at another URL" : ""));
        Seat.Place place = moved ? new Seat.Forced(List.of(URL)) : new Seat.AtItsPlace(List.of());
        List<Member> former = LongStream.range(2, 2 + random.nextInt(3))
                .mapToObj(id -> new Member(id, "", moved ? List.of() : List.of("http://m" + id), List.of(), false))
                .toList();
        Seat seat = new Seat(IDENTITY, MEMBERS, List.of(URL), place, former);
        replace(copies.get(1L + random.nextInt(3)).files());
        ForcedCluster.commands(seat, false, List.of(), now()).forEach(store::commit);
        serve();
    }

    private void putBack(Map<Long, Volume> copies) {
        note("puts back volume backup " + volumeBackups.indexOf(copies));
        Map<Long, VoterMarks> voters = new TreeMap<>();
        copies.forEach((member, copy) ->
                voters.put(member, new VoterMarks(member, copy.marks(), () -> endOf(copy.files()), 1)));
        long term = 2;
        long leader = voters.keySet().stream()
                .filter(candidate -> wins(candidate, voters, term))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no member is elected"));
        replace(copies.get(leader).files());
        if (voters.get(leader).recoveryIndex(term) > 0) {
            store.commit(Command.SkipRevisions.at(now(), 0));
        }
        serve();
    }

    private static boolean wins(long candidate, Map<Long, VoterMarks> voters, long term) {
        VoterMarks own = voters.get(candidate);
        List<Long> peers =
                voters.keySet().stream().filter(id -> id != candidate).toList();
        for (long peer : peers) {
            voters.get(peer).hear(candidate, own.campaign(VOTERS, 0), 0);
            own.hear(peer, voters.get(peer).respond(), 0);
        }
        Report request = own.campaign(VOTERS, 0);
        return peers.stream().anyMatch(peer -> {
            Report response = voters.get(peer).respond();
            return response.last().compareTo(request.last()) <= 0
                    && voters.get(peer).mayVoteFor(candidate, request)
                    && own.mayCount(peer, response, term, false, VOTERS, 0);
        });
    }

    private void restore(Path snapshot) throws IOException {
        long bump = random.nextBoolean() ? 0 : List.of(3L, 1_000_000_000L).get(random.nextInt(2));
        boolean etcdutl = bump == 0 && random.nextBoolean();
        note("restores " + snapshot.getFileName() + (etcdutl ? " with etcdutl" : " with a bump of " + bump));
        if (etcdutl) {
            start(snapshot, importAtTerm(1));
        } else {
            start(snapshot, bump == 0 ? OptionalLong.empty() : OptionalLong.of(bump));
        }
    }

    /** The leases are renewed after the snapshot, but no key is written. */
    private void keepRevisions() throws IOException {
        Path snapshot = save(true);
        long revision = store.keys().currentRevision();
        renewAll();
        boolean inPlace = random.nextBoolean();
        note(inPlace ? "imports it in place" : "restores it with --bump-revision=0");
        start(snapshot, inPlace ? importAtTerm(2) : OptionalLong.of(0));
        require(store.keys().currentRevision() == revision, "skipped revisions without need");
    }

    private static OptionalLong importAtTerm(long term) {
        return new ImportCheck.Result(IDENTITY, MEMBERS, term).bumpRevision();
    }

    private void start(Path snapshot, OptionalLong bump) throws IOException {
        Origin origin;
        try (BoltFile file = BoltFile.open(snapshot)) {
            origin = Origin.of(file, 0);
        }
        replace(new SimulatedStore.Disk(snapshot, origin.added(bump), List.of()));
        serve();
        for (int member = 0; member < VOTERS.size(); member++) {
            Origin.skipOf(origin.toMarker(bump), now()).forEach(store::commit);
        }
    }

    /** etcd renews a lease only for the remaining time in the file, if that has one. */
    private void returnToEtcd() throws IOException {
        SimulatedStore.leasesIn(save(false))
                .forEach(lease -> require(lease.remainingSeconds() == 0, "etcd shortens " + lease));
    }

    // Members

    private SimulatedStore open(SimulatedStore.Disk files) {
        return new SimulatedStore(files, MEMBERS, () -> seconds);
    }

    private void replace(SimulatedStore.Disk files) {
        store.close();
        store = open(files);
    }

    /** The cluster has three members again, and its leader counts the leases down. */
    private void serve() {
        for (long member : VOTERS) {
            marks.put(member, new VoterMarks(member, Report.of(Position.NONE), () -> endOf(store.files()), 1));
        }
        store.lead();
    }

    private void heartbeat() {
        Map<Long, Position> held = new HashMap<>();
        VOTERS.forEach(member -> held.put(member, endOf(store.files())));
        Report report = marks.get(1L).lead(held);
        marks.get(2L).follow(report);
        marks.get(3L).follow(report);
    }

    private static Position endOf(SimulatedStore.Disk files) {
        return new Position(1, files.log().size());
    }

    private Instant now() {
        return Instant.parse("2030-01-01T00:00:00Z").plusSeconds(seconds);
    }

    private <T> Optional<T> any(List<T> choices) {
        return choices.isEmpty() ? Optional.empty() : Optional.of(choices.get(random.nextInt(choices.size())));
    }

    private void note(String event) {
        trace.add(seconds + " s: " + event);
    }

    private void require(boolean holds, String violation) {
        if (!holds) {
            throw new AssertionError(violation + " at " + seconds + " s");
        }
    }
}
