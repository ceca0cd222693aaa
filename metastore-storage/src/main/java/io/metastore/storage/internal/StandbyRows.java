package io.metastore.storage.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.log.StandbyState;
import org.jspecify.annotations.Nullable;

/** A standby's rows in the {@code meta} column family. */
public final class StandbyRows {
    /** A standby's snapshot has these rows in an extra bucket, because replaying its log depends on them. */
    public static final String BACKUP_BUCKET = "metastore_standby";

    /** The TTL of a lease that a key names before the source has reported it. It is also stored as the remaining TTL, as a marker. */
    public static final long PROVISIONAL_TTL_SECONDS = 3600;

    private StandbyRows() {}

    public static byte[] start() {
        return key("");
    }

    public static byte[] end() {
        return "standby/".getBytes(UTF_8);
    }

    public static byte[] stateKey() {
        return key("state");
    }

    public static byte[] key(String name) {
        return ("standby." + name).getBytes(UTF_8);
    }

    public static StandbyState decode(byte @Nullable [] stored) {
        try {
            return stored == null ? StandbyState.getDefaultInstance() : StandbyState.parseFrom(stored);
        } catch (InvalidProtocolBufferException corrupt) {
            throw new IllegalStateException("the stored standby state is corrupt", corrupt);
        }
    }
}
