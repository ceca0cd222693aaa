package io.metastore.storage.cluster;

import com.google.protobuf.ByteString;
import io.metastore.api.log.Capacity;
import io.metastore.api.log.History;
import io.metastore.api.log.LevelHold;
import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.MemberProfile;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The members' profiles, and the {@link FeatureLevel} and capacity that follow from them. Immutable.
 *
 * <p>A member accepts no level below 6, but that minimum bounds only what it proposes and marks. Stored data can still
 * name lower levels, an import begins at level 2, and all releases must apply a log alike. The level that the stored
 * profiles give is therefore low until every member has published its profile. Commands of level 5 do not wait for
 * that, but the history ID does.
 *
 * <p>The stored profiles can differ between members in data from below level 3, so their row is left out of hashes and
 * snapshots. Each command carries all profiles with their versions, and applying it keeps the newer of each.
 */
public final class Levels {
    // Two members can choose the same version, so the content breaks ties.
    private static final Comparator<MemberProfile> PROFILE_ORDER = Comparator.comparingLong(MemberProfile::getVersion)
            .thenComparing(MemberProfile::toByteString, ByteString.unsignedLexicographicalComparator());
    private static final Comparator<LevelHold> HOLD_ORDER =
            Comparator.comparingLong(LevelHold::getVersion).thenComparingInt(LevelHold::getLevel);

    private final List<Member> members;
    private final Map<Long, MemberProfile> profiles = new TreeMap<>();
    private final LevelHold hold;
    private final @Nullable History history;
    private final int level;
    private final Capacity capacity;

    /** Keeps the newest profile of each of the members. */
    Levels(Collection<Member> members, LevelRecord record) {
        this.members = List.copyOf(members);
        for (MemberProfile profile : record.getProfilesList()) {
            profiles.merge(profile.getMemberId(), profile, BinaryOperator.maxBy(PROFILE_ORDER));
        }
        profiles.keySet().retainAll(members.stream().map(Member::id).toList());
        hold = record.getHold();
        history = record.hasHistory() ? record.getHistory() : null;
        level = capped(activeMembers().stream()
                .mapToInt(member -> profile(member.id())
                        .map(MemberProfile::getAcceptedLevel)
                        .orElse(FeatureLevel.INITIAL))
                .min()
                .orElse(FeatureLevel.supported()));
        List<Member> voters =
                members.stream().filter(member -> !member.learner()).toList();
        capacity = Capacity.newBuilder()
                .setHeapBytes(smallest(voters, Capacity::getHeapBytes))
                .setAuthBytes(smallest(voters, Capacity::getAuthBytes))
                .setDataBytes(smallest(members, Capacity::getDataBytes))
                .setRequestBytes(smallest(members, Capacity::getRequestBytes))
                .build();
    }

    /** The level that all active members have accepted. After an import or a full stop, it is low until all have started. */
    public int level() {
        return level;
    }

    /** The highest level that the hold and all known binaries allow, given the level of the caller's binary. */
    public int ceiling(long caller, int supported) {
        return capped(profiles.values().stream()
                .filter(profile -> profile.getMemberId() != caller)
                .mapToInt(MemberProfile::getSupportedLevel)
                .reduce(supported, Math::min));
    }

    /**
     * The smallest published sizes, or {@code Long.MAX_VALUE} where there is none. Learners do not limit leases, users
     * and roles, which grow slowly enough for a learner to stop in time.
     */
    public Capacity capacity() {
        return capacity;
    }

    /** The members that have served, whether or not they run now. */
    public List<Member> activeMembers() {
        return members.stream()
                .filter(member -> profiles.containsKey(member.id())
                        || !member.clientUrls().isEmpty())
                .toList();
    }

    public Optional<MemberProfile> profile(long member) {
        return Optional.ofNullable(profiles.get(member));
    }

    public LevelHold hold() {
        return hold;
    }

    public boolean isHeld() {
        return hold.getLevel() > 0;
    }

    /** The identity of the cluster's history; empty until one is committed. */
    public Optional<History> history() {
        return Optional.ofNullable(history);
    }

    public LevelRecord toRecord() {
        LevelRecord.Builder record =
                LevelRecord.newBuilder().addAllProfiles(profiles.values()).setHold(hold);
        history().ifPresent(record::setHistory);
        return record.build();
    }

    /**
     * The result depends neither on the order of merges nor on repetitions, except that the first identity of a
     * generation wins.
     */
    public Levels merge(LevelRecord other) {
        LevelRecord.Builder merged = other.toBuilder()
                .addAllProfiles(profiles.values())
                .setHold(BinaryOperator.maxBy(HOLD_ORDER).apply(hold, other.getHold()));
        if (!adoptsHistoryOf(other)) {
            history().ifPresentOrElse(merged::setHistory, merged::clearHistory);
        }
        return new Levels(members, merged.build());
    }

    /** Stored logs can hold a new identity that was proposed below its level, and that no member has adopted. */
    private boolean adoptsHistoryOf(LevelRecord other) {
        boolean isNew = other.getProfilesCount() == 0;
        return other.hasHistory()
                && (!isNew || level >= FeatureLevel.HISTORY_IDENTITY)
                && (history == null || other.getHistory().getGeneration() > history.getGeneration());
    }

    /** Replaces a member's profile, unless only the version would change. */
    public Levels with(MemberProfile profile, long minVersion) {
        MemberProfile known = profiles.getOrDefault(profile.getMemberId(), MemberProfile.getDefaultInstance());
        if (profile.toBuilder().setVersion(known.getVersion()).build().equals(known)) {
            return this;
        }
        return merge(LevelRecord.newBuilder()
                .addProfiles(profile.toBuilder().setVersion(Math.max(minVersion, known.getVersion() + 1)))
                .build());
    }

    /** Replaces the hold; level 0 ends it. */
    public Levels withHold(int heldLevel, long minVersion) {
        return merge(LevelRecord.newBuilder()
                .setHold(LevelHold.newBuilder()
                        .setLevel(heldLevel)
                        .setVersion(Math.max(minVersion, hold.getVersion() + 1)))
                .build());
    }

    private int capped(int wanted) {
        return isHeld() ? Math.min(wanted, hold.getLevel()) : wanted;
    }

    private long smallest(Collection<Member> among, ToLongFunction<Capacity> size) {
        long smallest = Long.MAX_VALUE;
        for (Member member : among) {
            MemberProfile profile = profiles.get(member.id());
            long bytes = profile == null ? 0 : size.applyAsLong(profile.getCapacity());
            smallest = bytes > 0 ? Math.min(smallest, bytes) : smallest;
        }
        return smallest;
    }
}
