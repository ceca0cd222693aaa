package io.metastore.server.internal.member;

import com.google.common.net.InetAddresses;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.Flag;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.value.HostPort;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The flags that say which cluster a server belongs to, and their comparison with a peer's response.
 *
 * @param self the name and the advertised peer URLs, with the ID of an initial member, or else 0
 * @param initial {@code --initial-cluster}, with the IDs that derive from the token
 * @param clusterId the ID of the cluster that those members would found
 * @param automatic whether {@code --initial-cluster-state} is {@code auto}
 * @param mayFound whether that flag is {@code new}, and the server has a peer port
 * @param forces whether {@code --force-new-cluster} is set
 * @param checks {@code --membership-checks}
 * @param verifiesCallers whether every caller needs the peer secret or a trusted certificate. It changes when a peer secret becomes required
 */
public record BootstrapFlags(
        Member self,
        List<Member> initial,
        long clusterId,
        String token,
        boolean automatic,
        boolean mayFound,
        boolean forces,
        boolean checks,
        BooleanSupplier verifiesCallers) {

    public static BootstrapFlags of(
            String name,
            List<URI> urls,
            InitialCluster cluster,
            boolean automatic,
            boolean mayFound,
            boolean forces,
            boolean checks,
            BooleanSupplier verifiesCallers) {
        List<Member> initial = Bootstrap.forNewCluster(cluster, urls).founders();
        long id = initial.stream()
                .filter(member -> member.name().equals(name))
                .mapToLong(Member::id)
                .findFirst()
                .orElse(0);
        Member self = new Member(id, name, Bootstrap.texts(urls), List.of(), false);
        return new BootstrapFlags(
                self,
                initial,
                clusterIdOf(initial),
                cluster.token(),
                automatic,
                mayFound,
                forces,
                checks,
                verifiesCallers);
    }

    /** The end of a message about a check, which names the flag that turns it off. {@code auto} refuses that flag. */
    public String checksHint() {
        return automatic ? "" : ". A tool that manages the membership can set --membership-checks=false";
    }

    public boolean isInitialMember() {
        return self.id() != 0;
    }

    /**
     * Whether a server without data consults its peers before it founds a cluster. A sole member at {@code localhost} is
     * exempt, because no other machine can have been its peer.
     */
    public boolean waitsToFound() {
        return automatic || (mayFound && checks && isInitialMember() && !(initial.size() == 1 && isLocal(self)));
    }

    public static boolean isLocal(Member member) {
        return hostsOf(member).allMatch("localhost"::equals);
    }

    public List<Member> otherInitialMembers() {
        return initial.stream().filter(member -> member.id() != self.id()).toList();
    }

    /** Whether DNS can lead peers to another address than the member's. */
    public static boolean isKnownByName(Member member) {
        return hostsOf(member).anyMatch(host -> !host.equals("localhost") && !InetAddresses.isUriInetAddress(host));
    }

    /** Whether the responder has the same token and initial members, or those of the same cluster at another size. */
    public boolean isSharedBy(MemberReport response) {
        List<Member> theirs = response.initial();
        return !theirs.isEmpty() && (containsAll(initial, theirs) || containsAll(theirs, initial));
    }

    /**
     * Whether the responder's cluster is the one that these flags describe. If m1's flags name m1 and m2, it is enough
     * that the cluster lists m2, because a restore or a replacement changes the IDs. Listing m1 is not enough, because
     * m1 may have got the address of another cluster's member.
     *
     * @param url where the response came from
     */
    public boolean describes(URI url, MemberReport response) {
        if (response.clusterId() == clusterId() || isSharedBy(response)) {
            return true;
        }
        // The founder's ID derives from its first URL, which it may have changed since.
        if (otherInitialMembers().isEmpty()
                && acceptsTokenOf(response)
                && response.founder().stream().anyMatch(founder -> MemberLists.overlap(founder, self))) {
            return true;
        }
        List<Member> listed = response.members();
        boolean invited = listed.stream().anyMatch(member -> MemberLists.isReservedFor(member, self));
        List<Member> wanted = otherInitialMembers().isEmpty() ? initial : otherInitialMembers();
        for (Member configured : wanted) {
            for (Member member : listed) {
                boolean sameUrl = MemberLists.overlap(configured, member);
                boolean sameName = mayShareName(configured, member);
                // One of the lists has the member's address, and the other its host name.
                boolean alias = configured.name().equals(member.name())
                        && configured.peerUrls().contains(url.toString())
                        && hasAddress(configured) != hasAddress(member);
                if ((sameUrl || alias) && (invited || (sameName && acceptsTokenOf(response)))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** As in etcd, a joining member needs no token. An unknown token is accepted. */
    private boolean acceptsTokenOf(MemberReport response) {
        return token.equals(Flag.INITIAL_CLUSTER_TOKEN.defaultValue())
                || response.initial().isEmpty()
                || Stream.concat(response.initial().stream(), response.members().stream())
                        .anyMatch(member -> member.id() == ClusterIds.ofInitialMember(member.peerUrls(), token));
    }

    /** The member at this server's URLs in the responder's list. */
    public Optional<Member> memberAtOwnUrls(MemberReport response) {
        return response.members().stream()
                .filter(member -> MemberLists.overlap(member, self))
                .findFirst();
    }

    public boolean isAtOwnUrls(MemberReport response) {
        return MemberLists.overlap(response.responder(), self);
    }

    /** Begins this server's report with the facts that come from the flags. */
    public MembersResponse.Builder describe(long memberId, List<URI> urls) {
        return MembersResponse.newBuilder()
                .setAutomatic(automatic)
                .addAllInitialMembers(MemberReport.encode(initial))
                .setResponder(new Member(memberId, self.name(), Bootstrap.texts(urls), List.of(), false).toProto());
    }

    public static long clusterIdOf(List<Member> initialMembers) {
        return ClusterIds.ofCluster(initialMembers.stream().map(Member::id).toList());
    }

    private static boolean containsAll(List<Member> members, List<Member> wanted) {
        return wanted.stream()
                .allMatch(
                        one -> members.stream().anyMatch(other -> one.id() == other.id() && mayShareName(one, other)));
    }

    /** DNS discovery gives no names, and calls a peer by its host and port instead. */
    private static boolean mayShareName(Member first, Member second) {
        return first.name().equals(second.name())
                || Stream.of(first, second)
                        .anyMatch(member ->
                                member.peerUrls().stream().anyMatch(url -> url.endsWith("//" + member.name())));
    }

    private static boolean hasAddress(Member member) {
        return hostsOf(member).anyMatch(InetAddresses::isUriInetAddress);
    }

    private static Stream<String> hostsOf(Member member) {
        return PeerUrls.of(member).stream()
                .flatMap(url -> HostPort.of(url).stream())
                .map(HostPort::host);
    }
}
