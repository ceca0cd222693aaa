package io.metastore.server.internal.member.founding;

import io.metastore.server.internal.member.MemberLists;
import io.metastore.storage.cluster.Member;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * The leader's decision on a request to join. It depends only on the present state, so either side can crash after any step.
 *
 * @param automatic whether the leader runs with {@code --initial-cluster-state=auto}
 * @param verified whether TLS has authenticated the caller
 * @param needsHttps whether the members have certificates. The leader verifies a joiner as a server only at an https URL
 * @param running whether a member is the leader or connected to it
 * @param caughtUp whether a learner has nearly all of the log
 */
public record JoinRule(
        boolean automatic,
        boolean verified,
        boolean needsHttps,
        int maxLearners,
        LongPredicate running,
        LongPredicate caughtUp) {
    static final String NOT_OPTED_IN =
            "the running members must use --initial-cluster-state=auto too; otherwise add this"
                    + " member with etcdctl member add";

    public sealed interface Decision {}

    record Refuse(String reason) implements Decision {}

    /** The joiner takes the ID of a member that has been added for it. */
    public record Reuse(long id) implements Decision {}

    /** The leader adds the joiner, after it has removed the {@code replaced} member, unless that is 0. */
    public record Add(long replaced) implements Decision {}

    public Decision decide(List<Member> members, Member joiner) {
        List<Member> earlier = members.stream()
                .filter(member -> member.name().equals(joiner.name()) || MemberLists.overlap(member, joiner))
                .toList();
        if (earlier.size() == 1 && MemberLists.isReservedFor(earlier.getFirst(), joiner)) {
            return new Reuse(earlier.getFirst().id());
        }
        if (!automatic) {
            return new Refuse(NOT_OPTED_IN);
        }
        if (!verified) {
            return new Refuse("this server has shown neither the peer secret nor a peer certificate; give it the same"
                    + " --peer-secret-file, or add it with etcdctl member add");
        }
        if (needsHttps && !joiner.peerUrls().stream().allMatch(url -> url.startsWith("https://"))) {
            return new Refuse("the members have peer certificates, so use https in the peer URLs " + joiner.peerUrls());
        }

        for (Member member : earlier) {
            if (!member.name().equals(joiner.name()) || !MemberLists.hasSameUrls(member, joiner)) {
                return new Refuse(member + " has this name or peer URL, but not both; remove it, or change the flags");
            }
            if (running.test(member.id())) {
                return new Refuse(member + " is still running");
            }
        }
        if (!earlier.isEmpty()) {
            return new Add(earlier.getFirst().id());
        }
        // The limit protects the leader from concurrent transfers. A dead or idle learner would hold its place forever.
        List<Member> loading = members.stream()
                .filter(member -> member.learner() && running.test(member.id()))
                .filter(learner -> !learner.hasStarted() || !caughtUp.test(learner.id()))
                .toList();
        return loading.size() < maxLearners
                ? new Add(0)
                : new Refuse("--max-learners=" + maxLearners + ", and these are catching up: " + loading);
    }
}
