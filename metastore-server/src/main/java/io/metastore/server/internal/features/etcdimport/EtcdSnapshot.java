package io.metastore.server.internal.features.etcdimport;

import com.google.protobuf.ByteString;
import io.metastore.server.internal.features.backup.EtcdJson;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.internal.AllocationLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;

/** One of etcd's Raft snapshots: the configuration and the root of the v2 store. */
record EtcdSnapshot(EtcdConfState configuration, EtcdJson root) {

    /**
     * Reads the file that a WAL record (walpb.Snapshot) names.
     *
     * @param needsFile whether the record's own copy of the configuration is not enough
     */
    static EtcdSnapshot read(ProtoFields record, Path snapDir, boolean needsFile) throws IOException {
        long index = record.number(1);
        long term = record.number(2);
        EtcdConfState inRecord = EtcdConfState.of(record.message(3));
        Path file = snapDir.resolve(String.format(Locale.ROOT, "%016x-%016x.snap", term, index));
        if (index == 0 || (!needsFile && !inRecord.equals(EtcdConfState.NONE) && !Files.exists(file))) {
            return new EtcdSnapshot(inRecord, EtcdJson.parse(""));
        }
        AllocationLimit.checked(Files.size(file), "the Raft snapshot " + file);
        ProtoFields envelope = ProtoFields.parse(ByteString.copyFrom(Files.readAllBytes(file)));
        CRC32C crc = new CRC32C();
        crc.update(envelope.bytes(2).asReadOnlyByteBuffer());
        if (crc.getValue() != envelope.number(1)) {
            throw new IOException("the Raft snapshot " + file + " is corrupt" + ImportCheck.USE_SNAPSHOT);
        }
        ProtoFields snapshot = envelope.message(2);
        ProtoFields metadata = snapshot.message(2);
        return new EtcdSnapshot(
                EtcdConfState.of(metadata.message(1)),
                EtcdJson.parse(snapshot.bytes(1).toStringUtf8()).object("Root"));
    }

    /** Clients' v2 keys are below /1; etcd keeps its own below /0. */
    boolean hasV2Keys() {
        return !children("1").isEmpty();
    }

    Map<Long, Member> members() {
        Map<Long, Member> members = new HashMap<>();
        for (String id : children("0", "members")) {
            Member member = value("0", "members", id, "raftAttributes").member(Long.parseUnsignedLong(id, 16));
            String name = value("0", "members", id, "attributes").text("name");
            members.put(member.id(), new Member(member.id(), name, member.peerUrls(), List.of(), member.learner()));
        }
        return members;
    }

    List<Long> removed() {
        return children("0", "removed_members").stream()
                .map(id -> Long.parseUnsignedLong(id, 16))
                .toList();
    }

    private Set<String> children(String... path) {
        return node(path).object("Children").json().keySet();
    }

    private EtcdJson value(String... path) {
        return EtcdJson.parse(node(path).text("Value"));
    }

    private EtcdJson node(String... path) {
        EtcdJson node = root;
        for (String name : path) {
            node = node.object("Children").object(name);
        }
        return node;
    }
}
