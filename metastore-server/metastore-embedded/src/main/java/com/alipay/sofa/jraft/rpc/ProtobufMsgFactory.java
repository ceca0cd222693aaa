package com.alipay.sofa.jraft.rpc;

import com.alipay.sofa.jraft.entity.LocalStorageOutter.LocalSnapshotPbMeta;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;

/**
 * Replaces jraft's class of this name in the shaded jar. The original loads its message classes by the names in the binary
 * resource {@code raft.desc}, which relocation does not rewrite. A member parses only snapshot metadata through this class.
 */
public final class ProtobufMsgFactory {
    private ProtobufMsgFactory() {}

    /** jraft calls this to trigger the original's static initializer. */
    public static void load() {}

    public static Message newMessageByProtoClassName(String name, byte[] bytes) throws InvalidProtocolBufferException {
        if (!name.equals(LocalSnapshotPbMeta.getDescriptor().getFullName())) {
            throw new InvalidProtocolBufferException("expected snapshot metadata, found " + name);
        }
        return LocalSnapshotPbMeta.parseFrom(bytes);
    }
}
