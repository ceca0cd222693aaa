package io.metastore.server.internal.features.etcdimport;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Sets;
import io.metastore.server.internal.features.backup.EtcdJson;
import io.metastore.storage.cluster.Member;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** etcd's Raft configuration (raftpb.ConfState). etcd does not use joint consensus. */
record EtcdConfState(Set<Long> voters, Set<Long> learners) {
    static final EtcdConfState NONE = new EtcdConfState(Set.of(), Set.of());

    static EtcdConfState of(ProtoFields message) {
        return new EtcdConfState(Set.copyOf(message.numbers(1)), Set.copyOf(message.numbers(2)));
    }

    static EtcdConfState of(EtcdJson json) {
        return new EtcdConfState(parse(json.texts("voters")), parse(json.texts("learners")));
    }

    static EtcdConfState of(Collection<Member> members) {
        return new EtcdConfState(
                members.stream()
                        .filter(member -> !member.learner())
                        .map(Member::id)
                        .collect(toSet()),
                members.stream().filter(Member::learner).map(Member::id).collect(toSet()));
    }

    Set<Long> ids() {
        return Sets.union(voters, learners);
    }

    @Override
    public String toString() {
        return "voters " + hex(voters) + " and learners " + hex(learners);
    }

    private static Set<Long> parse(List<String> ids) {
        return ids.stream().map(Long::parseUnsignedLong).collect(toSet());
    }

    private static List<String> hex(Set<Long> ids) {
        return ids.stream().map(Long::toHexString).sorted().toList();
    }
}
