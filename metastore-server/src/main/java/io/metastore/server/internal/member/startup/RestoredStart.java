package io.metastore.server.internal.member.startup;

import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.MemberProfile;
import io.metastore.internal.concurrent.Completions;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.PeerStatus;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.Command;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/** Decides what a restored cluster commits before it first serves, beside its members' attributes. */
final class RestoredStart {
    /** How long the first members wait to learn the releases of the others. */
    private static final Duration PEER_WAIT = Duration.ofSeconds(5);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private RestoredStart() {}

    /** Returns no commands unless the member was restored, and no member has served since. Blocks. */
    static List<Command> commands(DataDirectory data, Replica replica)
            throws IOException, ExecutionException, InterruptedException {
        MemberStore members = replica.state().members();
        // Every member commits the cluster version before it serves.
        Optional<Marker> origin = members.clusterVersion().isEmpty()
                ? Marker.read(Origin.fileIn(data.directory().resolve("member")))
                : Optional.empty();
        if (origin.isEmpty()) {
            return List.of();
        }
        List<Command> commands = new ArrayList<>();
        LevelRecord older = olderPeers(replica);
        if (older.getProfilesCount() > 0) {
            commands.add(new Command.MergeLevels(older));
        }
        if (members.clusterVersion().isEmpty()) {
            commands.addAll(Origin.skipOf(origin.get(), Instant.now()));
        }
        return List.copyOf(commands);
    }

    /** Profiles for the peers of an older release, which keep the cluster's level down until those publish their own. */
    private static LevelRecord olderPeers(Replica replica) throws ExecutionException, InterruptedException {
        MemberStore members = replica.state().members();
        List<Long> silent = new ArrayList<>();
        members.members().stream()
                .map(Member::id)
                .filter(id -> id != replica.memberId())
                .forEach(silent::add);
        LevelRecord.Builder older = LevelRecord.newBuilder();
        long start = System.nanoTime();
        while (true) {
            silent.removeIf(id -> members.levels().profile(id).isPresent());
            Completions.callAll(List.copyOf(silent), id -> PeerStatus.request(replica.peers(), id, PEER_WAIT))
                    .get()
                    .forEach((id, response) -> response.ifPresent(report -> {
                        silent.remove(id);
                        if (report.supportedLevel() < FeatureLevel.supported()) {
                            older.addProfiles(MemberProfile.newBuilder()
                                    .setMemberId(id)
                                    .setSupportedLevel(report.supportedLevel())
                                    .setAcceptedLevel(report.supportedLevel())
                                    .setDirectoryLevel(report.supportedLevel()));
                        }
                    }));
            if (silent.isEmpty()
                    || !members.clusterVersion().isEmpty()
                    || System.nanoTime() - start > PEER_WAIT.toNanos()) {
                return older.build();
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
    }
}
