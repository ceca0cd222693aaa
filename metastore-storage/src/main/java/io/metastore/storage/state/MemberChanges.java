package io.metastore.storage.state;

import io.metastore.api.EtcdError;
import io.metastore.api.log.LevelRecord;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.WriteTxn;
import java.util.List;
import java.util.Optional;

/**
 * Validates and applies membership changes deterministically (etcd: membership/cluster.go,
 * ValidateConfigurationChange). Apply thread.
 */
final class MemberChanges {
    private final WriteTxn keys;
    private final MemberStore members;

    MemberChanges(WriteTxn keys, MemberStore members) {
        this.keys = keys;
        this.members = members;
    }

    Outcome found(List<Member> initialMembers) {
        if (members.membersNow().isEmpty()) {
            initialMembers.forEach(initial -> members.put(keys.batch(), initial));
        }
        return done();
    }

    Outcome publish(Member attributes) {
        if (members.wasRemovedNow(attributes.id())) {
            return new Outcome.Rejected(EtcdError.MEMBER_NOT_FOUND);
        }
        Member published = members.findNow(attributes.id())
                .map(known -> known.started(attributes.name(), attributes.clientUrls()))
                .orElse(attributes);
        members.put(keys.batch(), published);
        return done();
    }

    Outcome add(Member added, int maxLearners) {
        if (members.wasRemovedNow(added.id())) {
            // Removed within the same second: an ID is derived from the URLs and the time in
            // seconds.
            return new Outcome.Rejected(EtcdError.MEMBER_NOT_FOUND);
        }
        if (members.findNow(added.id()).isPresent()) {
            return new Outcome.Rejected(EtcdError.MEMBER_EXIST);
        }
        if (isUsedByAnother(added.id(), added.peerUrls())) {
            return new Outcome.Rejected(EtcdError.PEER_URL_EXIST);
        }
        if (added.learner() && learners() >= maxLearners) {
            return new Outcome.Rejected(EtcdError.TOO_MANY_LEARNERS);
        }
        members.put(keys.batch(), added);
        return done();
    }

    Outcome remove(long id) {
        if (members.findNow(id).isEmpty()) {
            return new Outcome.Rejected(EtcdError.MEMBER_NOT_FOUND);
        }
        members.remove(keys.batch(), id);
        return done();
    }

    Outcome update(long id, List<String> peerUrls) {
        Optional<Member> known = members.findNow(id);
        if (known.isEmpty()) {
            return new Outcome.Rejected(EtcdError.MEMBER_NOT_FOUND);
        }
        if (isUsedByAnother(id, peerUrls)) {
            return new Outcome.Rejected(EtcdError.PEER_URL_EXIST);
        }
        members.put(keys.batch(), known.get().withPeerUrls(peerUrls));
        return done();
    }

    Outcome promote(long id) {
        Optional<Member> known = members.findNow(id);
        if (known.isEmpty()) {
            return new Outcome.Rejected(EtcdError.MEMBER_NOT_FOUND);
        }
        if (!known.get().learner()) {
            return new Outcome.Rejected(EtcdError.MEMBER_NOT_LEARNER);
        }
        members.put(keys.batch(), known.get().promoted());
        return done();
    }

    Outcome keepOnly(long id) {
        Optional<Member> kept = members.findNow(id);
        if (kept.isEmpty()) {
            return new Outcome.Rejected(EtcdError.MEMBER_NOT_FOUND);
        }
        List<Long> others = members.membersNow().stream()
                .map(Member::id)
                .filter(other -> other != id)
                .toList();
        others.forEach(other -> members.remove(keys.batch(), other));
        if (kept.get().learner()) {
            members.put(keys.batch(), kept.get().promoted());
        }
        return done();
    }

    Outcome mergeLevels(LevelRecord levels) {
        members.mergeLevels(keys.batch(), levels);
        return done();
    }

    private boolean isUsedByAnother(long id, List<String> urls) {
        return members.membersNow().stream()
                .filter(member -> member.id() != id)
                .flatMap(member -> member.peerUrls().stream())
                .anyMatch(urls::contains);
    }

    private long learners() {
        return members.membersNow().stream().filter(Member::learner).count();
    }

    private Outcome done() {
        return new Outcome.Applied(keys.revision(), ResponseBody.EMPTY);
    }
}
