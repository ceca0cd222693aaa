package io.metastore.server.internal.member;

import io.metastore.api.peer.MembersRequest;
import io.metastore.server.data.StartException;
import io.metastore.server.data.StartException.Kind;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.net.peer.PeerHeaders;
import java.net.URI;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** An action that {@code BootstrapMachine}, {@code Placement} or {@code RelatedClusters} asks for. */
public sealed interface BootstrapStep {

    /**
     * Sends the request to the contacts, and passes their responses to the machine.
     *
     * @param reason why the previous poll decided nothing, so that this one follows a pause; otherwise empty
     * @param greetings the handshakes to send first, which show waiting servers that this one reaches them
     */
    record Poll(Set<URI> contacts, MembersRequest request, String reason, Map<URI, PeerHeaders> greetings)
            implements BootstrapStep {
        public static final int MAX_CONTACTS = 64;

        public Poll(Set<URI> contacts, MembersRequest request, String reason) {
            this(contacts, request, reason, Map.of());
        }

        /** Requests the member list. */
        public static Poll of(List<URI> contacts, String reason) {
            Set<URI> limited = new LinkedHashSet<>(
                    contacts.stream().distinct().limit(MAX_CONTACTS).toList());
            return new Poll(limited, MembersRequest.getDefaultInstance(), reason);
        }
    }

    /** Starts as etcd does: from the directory's data, or else as {@code --initial-cluster-state} says. */
    record Resume(boolean force) implements BootstrapStep {}

    /** Founds or joins a cluster. The files of any other identity are set aside. */
    record Start(Bootstrap bootstrap) implements BootstrapStep {}

    /**
     * Runs as the member of the data directory.
     *
     * @param listed the peer URLs that the cluster has for the member; empty if they are unknown
     * @param confirmed those of them at which this server runs
     * @param copy whether it may be a copy. It then announces no other URL, and a force makes it a separate cluster
     * @param moved whether it runs as the member although no URL is confirmed; see {@link Seat.Moved}
     */
    record Run(List<URI> listed, List<URI> confirmed, boolean copy, boolean moved) implements BootstrapStep {
        public Run(List<URI> listed, List<URI> confirmed) {
            this(listed, confirmed, false, false);
        }

        public Run asCopy() {
            return new Run(listed, confirmed, true, false);
        }

        public Run asMoved() {
            return new Run(listed, confirmed, false, true);
        }
    }

    /** Raises an alarm that makes the whole cluster refuse writes. */
    record RefuseWrites(String reason) implements BootstrapStep {}

    /** Stores the mark and exits. No other file changes. */
    record Exit(Kind kind, StopMark mark, String reason) implements BootstrapStep {
        public Exit(StopMark mark, String reason) {
            this(Kind.OTHER, mark, reason);
        }

        public static Exit removed(StopMark mark) {
            return new Exit(Kind.REMOVED, mark, Bootstrap.REMOVED);
        }

        /**
         * The member has served, but its data is gone.
         *
         * @param advice appended to the message
         */
        public static Exit dataLost(StopMark mark, long member, String advice) {
            return new Exit(Kind.DATA_LOST, mark, Bootstrap.dataIsGone(member).getMessage() + advice);
        }

        public StartException failure() {
            return new StartException(kind, reason, null);
        }

        /**
         * The member's timeline differs from that of other members.
         *
         * @param has what this member has, and its peers or another cluster lack
         */
        public static Exit mismatch(StopMark mark, String has) {
            return new Exit(
                    Kind.TIMELINE_MISMATCH,
                    mark,
                    "history mismatch: this member has " + has + ". Its keys and log are unchanged, and may be the only"
                            + " copy of some writes. Stop the members and compare them with metastore inspect. To keep this"
                            + " member's data, move the others' data aside, and start this one with --force-new-cluster."
                            + " To keep theirs, move this member's data aside and replace it");
        }
    }
}
