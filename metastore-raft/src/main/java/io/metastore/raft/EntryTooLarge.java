package io.metastore.raft;

import java.io.IOException;

/** The Raft log has an entry that was written with more memory than the member has now. */
public final class EntryTooLarge extends IOException {
    private static final long serialVersionUID = 1;

    private final int bytes;

    public EntryTooLarge(int bytes) {
        super("the raft log has an entry of " + bytes + " bytes, which does not fit this member's memory");
        this.bytes = bytes;
    }

    public int bytes() {
        return bytes;
    }
}
