package io.metastore.storage.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.List;
import java.util.Locale;

/**
 * A cluster member.
 * @param name empty until the member has started and published itself
 * @param clientUrls likewise
 */
public record Member(long id, String name, List<String> peerUrls, List<String> clientUrls, boolean learner) {

    public Member {
        peerUrls = List.copyOf(peerUrls);
        clientUrls = List.copyOf(clientUrls);
    }

    public boolean hasStarted() {
        return !name.isEmpty();
    }

    public Member withPeerUrls(List<String> urls) {
        return new Member(id, name, urls, clientUrls, learner);
    }

    /**
     * Returns a copy with the attributes that the member publishes at start-up.
     */
    public Member started(String itsName, List<String> itsClientUrls) {
        return new Member(id, itsName, peerUrls, itsClientUrls, learner);
    }

    public Member promoted() {
        return new Member(id, name, peerUrls, clientUrls, false);
    }

    public static Member fromProto(io.metastore.api.rpc.Member member) {
        return new Member(
                member.getID(),
                member.getName(),
                member.getPeerURLsList(),
                member.getClientURLsList(),
                member.getIsLearner());
    }

    public io.metastore.api.rpc.Member toProto() {
        return io.metastore.api.rpc.Member.newBuilder()
                .setID(id)
                .setName(name)
                .addAllPeerURLs(peerUrls)
                .addAllClientURLs(clientUrls)
                .setIsLearner(learner)
                .build();
    }

    byte[] encode() {
        return toProto().toByteArray();
    }

    static Member decode(byte[] stored) {
        try {
            return fromProto(io.metastore.api.rpc.Member.parseFrom(stored));
        } catch (InvalidProtocolBufferException corrupt) {
            throw new IllegalStateException("a stored member is damaged", corrupt);
        }
    }

    @Override
    public String toString() {
        return String.format(Locale.ROOT, "member %x %s%s %s", id, name, learner ? " (learner)" : "", peerUrls);
    }
}
