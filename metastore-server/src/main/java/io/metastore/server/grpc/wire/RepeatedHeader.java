package io.metastore.server.grpc.wire;

import org.jspecify.annotations.Nullable;

/**
 * The header field of responses that follow each other. Those that one event has for many watches tell the same, so it
 * is encoded for the first of them. Belongs to one thread.
 */
public final class RepeatedHeader {
    private final ResponseHeaders headers;
    private long revision;
    private long term;
    private byte @Nullable [] field;

    public RepeatedHeader(ResponseHeaders headers) {
        this.headers = headers;
    }

    /** As {@link ResponseHeaders#field(long)}; must not be changed. */
    public byte[] field(long revisionNow) {
        long termNow = headers.term();
        byte[] known = field;
        if (known == null || revision != revisionNow || term != termNow) {
            known = headers.field(revisionNow, termNow);
            field = known;
            revision = revisionNow;
            term = termNow;
        }
        return known;
    }
}
