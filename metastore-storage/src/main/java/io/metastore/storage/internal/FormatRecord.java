package io.metastore.storage.internal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Predicate;

/** The record in the {@code meta} column family that holds the state's format version. */
public final class FormatRecord {
    /** Since version 2, a key's newest record may omit its value, which is then stored only in history. */
    public static final int VERSION = 2;

    /**
     * Set in the version while the state holds part of a batch, or {@link #staysFlagged}. Releases of feature level 1 then
     * refuse the state, and later ones ignore the flag.
     */
    public static final int STAGED = 1 << 16;

    private FormatRecord() {}

    public static byte[] key() {
        return "format".getBytes(StandardCharsets.US_ASCII);
    }

    public static byte[] plain() {
        return ByteBuffer.allocate(Integer.BYTES).putInt(VERSION).array();
    }

    public static byte[] flagged() {
        return ByteBuffer.allocate(Integer.BYTES).putInt(VERSION | STAGED).array();
    }

    public static byte[] revisionBumpKey() {
        return "mvcc.bump".getBytes(StandardCharsets.US_ASCII);
    }

    /** Whether a release of level 1 would misread the state: it ignores a standby's role and a revision bump. */
    public static boolean needsLevel2(Predicate<byte[]> hasMetaRow) {
        return hasMetaRow.test(StandbyRows.stateKey()) || hasMetaRow.test(revisionBumpKey());
    }

    /** The key of an empty row that exists while the cluster has level 2 or more, and so logs revisions of any size. */
    public static byte[] level2Key() {
        return "levels.2".getBytes(StandardCharsets.US_ASCII);
    }

    public static boolean staysFlagged(Predicate<byte[]> hasMetaRow) {
        return hasMetaRow.test(level2Key()) || needsLevel2(hasMetaRow);
    }
}
