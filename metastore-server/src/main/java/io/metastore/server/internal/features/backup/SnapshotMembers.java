package io.metastore.server.internal.features.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltVisitor;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The members of the cluster that a snapshot was taken from. */
public record SnapshotMembers(List<Member> members) {
    private static final int MAX_MEMBERS = 64;

    static SnapshotMembers read(BoltFile snapshot) throws IOException {
        List<Member> members = new ArrayList<>();
        snapshot.walk(new BoltVisitor() {
            private boolean wanted;

            @Override
            public void bucket(byte[] name) {
                wanted = new String(name, UTF_8).equals("members");
            }

            @Override
            public boolean skipsBucket() {
                return !wanted;
            }

            @Override
            public void entry(byte[] key, byte[] value) throws IOException {
                try {
                    if (members.size() < MAX_MEMBERS) {
                        members.add(EtcdJson.parse(new String(value, UTF_8))
                                .member(Long.parseUnsignedLong(new String(key, UTF_8), 16)));
                    }
                } catch (RuntimeException malformed) {
                    throw new IOException("the snapshot's member list is corrupt: " + malformed, malformed);
                }
            }
        });
        return new SnapshotMembers(members);
    }

    /**
     * The members that may run on as a second cluster beside the restored ones. There are none for a copy, which is restored
     * at other URLs.
     */
    public List<Member> droppedBy(List<Member> restored) {
        boolean inPlace = members.stream()
                .anyMatch(old ->
                        restored.stream().anyMatch(member -> PeerUrls.overlap(PeerUrls.of(old), PeerUrls.of(member))));
        return members.stream()
                .filter(old -> inPlace)
                .filter(old -> restored.stream().noneMatch(member -> member.id() == old.id()))
                .map(old -> new Member(old.id(), "", old.peerUrls(), List.of(), false))
                .toList();
    }
}
