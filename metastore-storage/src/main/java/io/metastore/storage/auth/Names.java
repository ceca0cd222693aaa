package io.metastore.storage.auth;

import com.google.protobuf.ByteString;
import java.util.Comparator;

/**
 * User and role names, ordered by their UTF-8 bytes as in etcd.
 */
final class Names {
    /** The user and role that auth requires. Only this role grants admin access. */
    static final String ROOT = "root";

    static final Comparator<String> ORDER =
            Comparator.comparing(ByteString::copyFromUtf8, ByteString.unsignedLexicographicalComparator());

    private Names() {}
}
