package io.metastore.server.internal.features.etcdimport;

import io.metastore.server.internal.features.etcdimport.EtcdMemberChange.Kind;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Derives the members that etcd would restart with, by replaying the WAL's changes on its latest Raft snapshot.
 *
 * <p>Before 3.6 that replay decides everything, and the database's copy can be stale
 * (https://github.com/etcd-io/etcd/issues/19557). etcd 3.6 reads names and URLs from the database, and 3.7 also roles.
 */
final class EtcdMembership {
    private final EtcdDatabase database;
    /** The members with their roles in Raft. */
    private final Map<Long, Member> members = new TreeMap<>(Long::compareUnsigned);

    private final Set<Long> removed = new HashSet<>();
    /** Learners whose URLs were updated. Many releases then list them as voters, and reject their promotion. */
    private final Set<Long> updatedLearners = new HashSet<>();
    /** The index of the last entry that changed the Raft configuration; 0 if none has since the snapshot. */
    private long reconfiguredAt;

    private EtcdMembership(EtcdDatabase database) {
        this.database = database;
    }

    /**
     * Returns the members, ordered by ID.
     *
     * @param changes the changes after the snapshot, in log order
     * @throws IOException if the outcome of a change is unknown, or the sources cannot be reconciled
     */
    static List<Member> derive(
            EtcdDatabase database, EtcdSnapshot snapshot, Collection<EtcdMemberChange> changes, long commitIndex)
            throws IOException {
        EtcdMembership membership = new EtcdMembership(database);
        membership.load(snapshot);
        long knownIndex = database.ownsMembers() ? database.appliedIndex() : commitIndex;
        for (EtcdMemberChange change : changes) {
            if (change.index() <= knownIndex) {
                membership.apply(change);
            } else if (change.kind() != Kind.PUBLISH) {
                throw ImportCheck.unapplied(change.index(), database);
            }
        }
        return membership.reconcile();
    }

    private void load(EtcdSnapshot snapshot) throws IOException {
        EtcdConfState configuration = snapshot.configuration();
        Map<Long, Member> listed = snapshot.members();
        if (!database.ownsMembers() && !listed.keySet().equals(configuration.ids())) {
            throw conflict("the Raft snapshot has " + configuration + ", but its v2 store has "
                    + EtcdConfState.of(listed.values()));
        }
        removed.addAll(snapshot.removed());
        for (long id : configuration.ids()) {
            Member member = listed.getOrDefault(id, new Member(id, "", List.of(), List.of(), false));
            boolean learner = configuration.learners().contains(id);
            members.put(id, withRole(member, learner));
            if (learner && !member.learner()) {
                updatedLearners.add(id);
            }
        }
    }

    private void apply(EtcdMemberChange change) throws IOException {
        long id = change.member().id();
        Member current = members.get(id);
        if (current == null) {
            if (change.kind() == Kind.ADD && wasAdded(change)) {
                members.put(id, change.member());
                reconfiguredAt = change.index();
            }
            return;
        }
        switch (change.kind()) {
            case ADD -> {} // rejected, because the ID exists
            case PROMOTE -> {
                if (current.learner() && wasPromoted(change)) {
                    members.put(id, withRole(current, false));
                    reconfiguredAt = change.index();
                }
            }
            case UPDATE -> {
                if (database.ownsMembers() || hasFreeUrls(change.member())) {
                    members.put(id, current.withPeerUrls(change.member().peerUrls()));
                    if (current.learner()) {
                        updatedLearners.add(id);
                    }
                }
            }
            case REMOVE -> {
                members.remove(id);
                removed.add(id);
                reconfiguredAt = change.index();
            }
            case PUBLISH ->
                members.put(
                        id, new Member(id, change.member().name(), current.peerUrls(), List.of(), current.learner()));
        }
    }

    private boolean wasAdded(EtcdMemberChange change) throws IOException {
        Member added = change.member();
        boolean stored = database.members().containsKey(added.id()) || database.wasRemoved(added.id());
        if (removed.contains(added.id())) {
            return false;
        }
        if (database.ownsMembers()) {
            return stored;
        }
        boolean mayExceedLearnerLimit =
                added.learner() && members.values().stream().anyMatch(Member::learner);
        return hasFreeUrls(added) && (!mayExceedLearnerLimit || storedOutcome(change.index(), stored));
    }

    private boolean wasPromoted(EtcdMemberChange change) throws IOException {
        long id = change.member().id();
        return !updatedLearners.contains(id)
                || storedOutcome(
                        change.index(), database.configuration().voters().contains(id));
    }

    /** Some outcomes depend on etcd's flags or patch release. The database shows them once it includes the entry. */
    private boolean storedOutcome(long index, boolean accepted) throws IOException {
        if (!accepted && index > database.appliedIndex()) {
            throw ImportCheck.unapplied(index, database);
        }
        return accepted;
    }

    private boolean hasFreeUrls(Member member) {
        return members.values().stream()
                .allMatch(other ->
                        other.id() == member.id() || Collections.disjoint(other.peerUrls(), member.peerUrls()));
    }

    /** Drops members that are in the database but not in the Raft configuration: they predate a restore. */
    private List<Member> reconcile() throws IOException {
        EtcdConfState replayed = EtcdConfState.of(members.values());
        EtcdConfState stored = database.configuration();
        // A restore keeps the former cluster's stored configuration until the first change.
        boolean storedIsCurrent =
                reconfiguredAt > 0 && reconfiguredAt <= database.appliedIndex() && !stored.equals(EtcdConfState.NONE);
        if (storedIsCurrent && !database.ownsRoles() && !stored.equals(replayed)) {
            throw conflict("the WAL has " + replayed + ", but the database has " + stored);
        }
        if (!database.ownsMembers()) {
            return List.copyOf(members.values());
        }
        List<Member> result = new ArrayList<>();
        for (Member member : members.values()) {
            Member record = database.members().get(member.id());
            if (record == null) {
                throw conflict("member " + Long.toHexString(member.id())
                        + " is in the Raft configuration, but not in the database");
            }
            result.add(database.ownsRoles() ? record : withRole(record, member.learner()));
        }
        return List.copyOf(result);
    }

    private static Member withRole(Member member, boolean learner) {
        return new Member(member.id(), member.name(), member.peerUrls(), List.of(), learner);
    }

    private static IOException conflict(String detail) {
        return new IOException("etcd's member lists disagree (" + detail + ")" + ImportCheck.USE_SNAPSHOT);
    }
}
