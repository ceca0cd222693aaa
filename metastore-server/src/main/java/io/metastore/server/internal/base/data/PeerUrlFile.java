package io.metastore.server.internal.base.data;

import io.metastore.api.peer.MembersResponse;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.internal.AtomicFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the peer URLs that this member knows, so that it can hold an election after a restart. The member list is not enough:
 * a crash, or any restart with the memory engine, can lose it, and the log is replayed only once there is a leader.
 *
 * <p>A joining member stores all existing members before it starts Raft, and a caller sends its own URLs. So of any two
 * members, one can always introduce itself to the other.
 *
 * <p>A forced or restored member also keeps the members that it has dropped, because they may run on as a second cluster.
 * Every member keeps the {@link #soleFounder}.
 *
 * <p>The file holds a CRC32C and a {@link MembersResponse}, with this member as the responder.
 * It is only a hint, so failures are logged. Thread-safe.
 */
public final class PeerUrlFile {

    private static final Logger LOG = LoggerFactory.getLogger(PeerUrlFile.class);

    private final Path file;
    private final Identity identity;

    /** The content of the file, by member ID. */
    private Map<Long, Member> stored;

    private List<Member> former = List.of();
    private List<Member> soleFounder = List.of();
    private long index;

    PeerUrlFile(Path file, Identity identity) {
        this.file = file;
        this.identity = identity;
        this.stored = read();
    }

    public static PeerUrlFile in(Path dataDir, Identity identity) {
        return new PeerUrlFile(dataDir.resolve("member").resolve("peers"), identity);
    }

    /** Marks the members that have never started as learners, as Raft treats them. The file has no names to tell them by. */
    public static List<Member> withVotes(List<Member> members) {
        return members.stream()
                .map(member ->
                        member.hasStarted() ? member : new Member(member.id(), "", member.peerUrls(), List.of(), true))
                .toList();
    }

    /** Includes this member, unless an earlier release has written the file. */
    public synchronized List<Member> members() {
        return List.copyOf(stored.values());
    }

    public List<Member> peers() {
        return members().stream()
                .filter(member -> member.id() != identity.memberId())
                .toList();
    }

    /** The last log entry that the URLs are known to include; 0 if an earlier release has written the file. */
    public synchronized long index() {
        return index;
    }

    public synchronized List<Member> former() {
        return former;
    }

    /** The member that has founded this cluster alone, if this member has known it, and even if it was removed since. */
    public synchronized List<Member> soleFounder() {
        return soleFounder;
    }

    /**
     * Returns the founder with its URLs in these members, if they have it. It is forgotten once another member has its URL,
     * because that server has started with other flags.
     */
    public static List<Member> followFounder(List<Member> founder, Collection<Member> members) {
        return founder.stream()
                .map(first -> members.stream()
                        .filter(member -> member.id() == first.id())
                        .findFirst()
                        .orElse(first))
                .filter(first -> members.stream()
                        .noneMatch(member -> member.id() != first.id()
                                && !Collections.disjoint(member.peerUrls(), first.peerUrls())))
                .toList();
    }

    /**
     * Adds or replaces {@code members} and drops {@code removed}. Blocks for an fsync if that changes anything.
     *
     * @param nextFormer replaces the former members
     */
    public void update(List<Member> members, Set<Long> removed, List<Member> nextFormer) {
        update(members, removed, nextFormer, 0);
    }

    /**
     * Like {@link #update(List, Set, List)}, and also stores the log index of the members.
     *
     * @param includedIndex the last log entry that the members include; 0 to keep the stored index
     */
    public synchronized void update(
            List<Member> members, Set<Long> removed, List<Member> nextFormer, long includedIndex) {
        long nextIndex = includedIndex == 0 ? index : includedIndex;
        Map<Long, Member> next = new TreeMap<>(stored);
        for (Member member : members) {
            next.put(member.id(), new Member(member.id(), "", member.peerUrls(), List.of(), member.learner()));
        }
        next.values().stream()
                .filter(member -> identity.wasFoundedAloneBy(member.id()))
                .forEach(founder -> soleFounder = List.of(founder));
        next.keySet().removeIf(id -> id != identity.memberId() && removed.contains(id));
        soleFounder = followFounder(soleFounder, next.values());
        try {
            if (!next.equals(stored) || !nextFormer.equals(former) || nextIndex != index) {
                write(next.values(), nextFormer, nextIndex);
                index = nextIndex;
                former = nextFormer;
                stored = next;
            }
        } catch (IOException failure) {
            LOG.warn("cannot store the peer URLs file={} reason={}", file, failure.toString());
        }
    }

    private Map<Long, Member> read() {
        Map<Long, Member> peers = new TreeMap<>();
        if (!Files.exists(file)) {
            return peers;
        }
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            if (bytes.remaining() < Integer.BYTES || bytes.getInt() != checksum(bytes.slice())) {
                throw new IOException("checksum mismatch");
            }
            MembersResponse content = MembersResponse.parseFrom(bytes);
            if (content.getClusterId() == identity.clusterId()) {
                content.getMembersList().stream().map(Member::fromProto).forEach(peer -> peers.put(peer.id(), peer));
                index = content.getAppliedIndex();
                former = content.getFormerMembersList().stream()
                        .map(Member::fromProto)
                        .toList();
                soleFounder = content.getSoleFounderList().stream()
                        .map(Member::fromProto)
                        .toList();
                if (content.getResponder().getID() == identity.memberId() && content.hasResponder()) {
                    peers.put(identity.memberId(), Member.fromProto(content.getResponder()));
                }
            }
        } catch (IOException failure) {
            LOG.warn("ignoring the stored peer URLs file={} reason={}", file, failure.toString());
        }
        return peers;
    }

    private void write(Collection<Member> members, List<Member> dropped, long includedIndex) throws IOException {
        MembersResponse.Builder content = MembersResponse.newBuilder().setClusterId(identity.clusterId());
        if (includedIndex != 0) {
            content.setAppliedIndex(includedIndex);
        }
        for (Member member : members) {
            if (member.id() == identity.memberId()) {
                content.setResponder(member.toProto());
            } else {
                content.addMembers(member.toProto());
            }
        }
        dropped.forEach(member -> content.addFormerMembers(member.toProto()));
        soleFounder.forEach(member -> content.addSoleFounder(member.toProto()));
        byte[] body = content.build().toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + body.length)
                .putInt(checksum(ByteBuffer.wrap(body)))
                .put(body);
        AtomicFile.replace(file, bytes.array());
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
