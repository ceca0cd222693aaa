package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmResponse;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.HashResponse;
import io.metastore.api.rpc.LeaseLeasesResponse;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberListResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.StatusResponse;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * The permitted differences between two servers' responses, with reasons. Each entry normalizes a pair of messages,
 * which must then be equal. Nothing else is excluded from the comparison.
 */
enum KnownDifference {
    HEADER_IDS("Cluster ID, member ID and term are server-specific. We compare whether they are set and are the"
            + " server's own.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return new Pair(maskHeaders(pair.first(), first), maskHeaders(pair.second(), second));
        }
    },
    STATUS_NUMBERS("Sizes, Raft index and term are implementation-specific, so we compare only whether they are"
            + " positive. The patch version is ignored: MetaStore follows 3.7, not each patch release.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair.first() instanceof StatusResponse a && pair.second() instanceof StatusResponse b
                    ? new Pair(maskStatus(a, first), maskStatus(b, second))
                    : pair;
        }
    },
    OWN_URLS("The two servers listen on different ports.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair.first() instanceof MemberListResponse a && pair.second() instanceof MemberListResponse b
                    ? new Pair(maskMembers(a, first), maskMembers(b, second))
                    : pair;
        }
    },
    ALARM_ORDER("etcd keeps alarms in a hash map, so their order is arbitrary. The member ID is server-specific.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair.first() instanceof AlarmResponse a && pair.second() instanceof AlarmResponse b
                    ? new Pair(maskAlarms(a, first), maskAlarms(b, second))
                    : pair;
        }
    },
    BACKEND_HASH("Hash covers the bytes of the bbolt file, so its value is ignored. HashKV, which covers the key"
            + " space, is compared exactly.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair.first() instanceof HashResponse a && pair.second() instanceof HashResponse b
                    ? new Pair(
                            a.toBuilder().clearHash().build(),
                            b.toBuilder().clearHash().build())
                    : pair;
        }
    },
    REMAINING_TTL("Time passes between the two calls, and a restart resets lease timers. The tolerance is three"
            + " seconds plus the duration of the restarts. etcd lists a lease's keys in arbitrary order.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair.first() instanceof LeaseTimeToLiveResponse a
                            && pair.second() instanceof LeaseTimeToLiveResponse b
                    ? normalizeTimeToLive(a, b, state.toleranceSeconds())
                    : pair;
        }
    },
    TOKENS("A token is random or contains a timestamp, so only its format is compared.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair.first() instanceof AuthenticateResponse a && pair.second() instanceof AuthenticateResponse b
                    ? new Pair(maskToken(a), maskToken(b))
                    : pair;
        }
    },
    LEASE_ORDER("Leases are listed by remaining TTL. If two expire within three seconds of each other, their order"
            + " depends on timing.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair.first() instanceof LeaseLeasesResponse a
                            && pair.second() instanceof LeaseLeasesResponse b
                            && isOrderedByExpiry(a, state)
                            && isOrderedByExpiry(b, state)
                    ? new Pair(sortLeases(a), sortLeases(b))
                    : pair;
        }
    },
    LEASES_WITHOUT_KEYS(
            "etcd shows every user the leases without keys, which any user can then revoke. MetaStore shows them only"
                    + " to the root role, so another user's list may lack them, and no others.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return rpc.metadata().containsKey(AuthRun.TENANT)
                            && pair.first() instanceof LeaseLeasesResponse a
                            && pair.second() instanceof LeaseLeasesResponse b
                            && a.getLeasesList().containsAll(b.getLeasesList())
                    ? new Pair(keepLeasesWithKeys(a, state), keepLeasesWithKeys(b, state))
                    : pair;
        }
    },
    EMPTY_PASSWORD(
            "etcd ignores the hash of a new user, and lets the empty password log in. MetaStore stores the hash, and refuses"
                    + " that password. The generator avoids both requests.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }
    },
    LEASE_OF_KEYS_ONLY("etcd 3.7 omits the lease from a keys-only range, unless it sorts by value. That is a regression"
            + " (https://github.com/etcd-io/etcd/issues/22209), and MetaStore reports the lease as 3.6 does.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return KeysOnlyLeases.normalize(rpc.request(), pair);
        }
    },
    SORT_TIES("etcd's sort is unstable above twelve keys: ties appear in any order, and a limit may cut anywhere"
            + " among them. We check that each side is sorted, and compare the keys of complete groups of ties.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return SortTies.normalize(rpc.request(), pair);
        }
    },
    LIMIT_OF_A_SORT_WITHOUT_ORDER("For a range with a sort target and a limit but no order, etcd sorts only the first"
            + " keys in key order. MetaStore sorts all keys. The generator avoids this request.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }
    },
    KEY_OF_A_FAILED_WAITER("If a waiting Lock or Campaign fails because its token has expired, etcd keeps its key."
            + " MetaStore deletes it. The generator of queues runs without auth.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }
    },
    HASH_AFTER_A_COMPACTION_TO_ZERO(
            "After a compaction to revision 0, etcd responds to a HashKV of the current revision"
                    + " with that compaction's hash of no keys. MetaStore must hash its current revision.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }

        @Override
        boolean permits(Rpc rpc, RpcResult first, RpcResult second, InferredState state) {
            if (!(rpc.request() instanceof HashKVRequest request && first.isOk() && second.isOk())) {
                return false;
            }
            HashKVResponse ours = second.message(HashKVResponse.class);
            return request.getRevision() == 0
                    && state.compactions().contains(0L)
                    && first.message(HashKVResponse.class).getHashRevision() == 0
                    && ours.getHashRevision() == ours.getHeader().getRevision();
        }
    },
    STREAM_SORTED_WITHOUT_ORDER("For a stream with a sort target but no order, etcd 3.7 sorts each chunk"
            + " separately and continues after its last key, which duplicates or skips keys."
            + " MetaStore sorts all keys, and sends one chunk. The generator avoids this request.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }
    },
    PUT_THAT_KEEPS_WHAT_WAS_DELETED("A txn that deletes a key and then puts it with ignore_value or ignore_lease"
            + " crashes etcd 3.7.3 with an index out of range, and again at each restart. The"
            + " generator avoids this request; DifferentialRegressionIT sends it only to"
            + " MetaStore.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }
    },
    PERMISSION_FOR_NO_KEYS("In etcd, access to an empty range (end <= start) depends on the shape of the"
            + " permission tree. MetaStore checks the permission for the start key. The generator"
            + " avoids this request.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }
    },
    PERMISSIONS_OF_EQUAL_KEYS("etcd sorts a role's permissions by start key, unstably above twelve, and replaces a"
            + " permission only if it is the first with its key. MetaStore keeps ties in insertion"
            + " order. AuthGenerator grants at most twelve to a role.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }
    },
    HASH_OF_A_COMPACTION_BEFORE_A_RESTART("etcd keeps the hashes of recent compactions in memory and loses them on"
            + " restart. MetaStore may recompute them during log replay. They are"
            + " compared if both servers have one.") {
        @Override
        Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
            return pair;
        }

        @Override
        boolean permits(Rpc rpc, RpcResult first, RpcResult second, InferredState state) {
            return rpc.request() instanceof HashKVRequest request
                    && state.wasCompactedBeforeRestart(request.getRevision())
                    && compactRevision(first) != compactRevision(second);
        }

        /** Returns the compact revision, or the otherwise unused value 0 for an error. */
        private long compactRevision(RpcResult result) {
            return result.isOk() ? result.message(HashKVResponse.class).getCompactRevision() : 0;
        }
    };

    /** The two responses to one request. */
    record Pair(Message first, Message second) {}

    private final String reason;

    KnownDifference(String reason) {
        this.reason = reason;
    }

    String reason() {
        return reason;
    }

    abstract Pair normalize(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state);

    /** Whether both responses are correct although they differ. */
    boolean permits(Rpc rpc, RpcResult first, RpcResult second, InferredState state) {
        return false;
    }

    static boolean anyPermits(Rpc rpc, RpcResult first, RpcResult second, InferredState state) {
        return Stream.of(values()).anyMatch(each -> each.permits(rpc, first, second, state));
    }

    /** Normalizes the responses with every known difference, in order. */
    static Pair normalizeAll(Rpc rpc, Pair pair, Identity first, Identity second, InferredState state) {
        Pair normalized = pair;
        for (KnownDifference difference : values()) {
            normalized = difference.normalize(rpc, normalized, first, second, state);
        }
        return normalized;
    }

    /** Replaces the server's own IDs with 1 in the header and in the headers of nested responses. */
    static Message maskHeaders(Message message, Identity self) {
        if (message instanceof ResponseHeader header) {
            return maskHeader(header, self);
        }
        Message.Builder builder = message.toBuilder();
        message.getAllFields().forEach((field, value) -> {
            if (field.getJavaType() != com.google.protobuf.Descriptors.FieldDescriptor.JavaType.MESSAGE) {
                return;
            }
            if (!field.isRepeated()) {
                builder.setField(field, maskHeaders((Message) value, self));
                return;
            }
            for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
                builder.setRepeatedField(field, i, maskHeaders((Message) message.getRepeatedField(field, i), self));
            }
        });
        return builder.build();
    }

    private static ResponseHeader maskHeader(ResponseHeader header, Identity self) {
        return header.toBuilder()
                .setClusterId(header.getClusterId() == self.clusterId() ? 1 : header.getClusterId())
                .setMemberId(maskMember(header.getMemberId(), self))
                .setRaftTerm(Math.min(header.getRaftTerm(), 1))
                .build();
    }

    private static long maskMember(long memberId, Identity self) {
        return memberId == self.memberId() ? 1 : memberId;
    }

    private static StatusResponse maskStatus(StatusResponse status, Identity self) {
        StatusResponse.Builder masked = status.toBuilder()
                .setVersion(withoutPatch(status.getVersion()))
                .setLeader(maskMember(status.getLeader(), self))
                .setDbSize(Math.min(status.getDbSize(), 1))
                .setDbSizeInUse(Math.min(status.getDbSizeInUse(), 1))
                .setRaftIndex(Math.min(status.getRaftIndex(), 1))
                .setRaftAppliedIndex(Math.min(status.getRaftAppliedIndex(), 1))
                .setRaftTerm(Math.min(status.getRaftTerm(), 1))
                .clearErrors();
        String own = "memberID:" + Long.toUnsignedString(self.memberId());
        status.getErrorsList().stream()
                // Go's protobuf deliberately varies the spacing between fields in each build.
                .map(error -> error.strip().replaceAll(" +", " ").replace(own, "memberID:1"))
                .sorted()
                .forEach(masked::addErrors);
        return masked.build();
    }

    static String withoutPatch(String version) {
        return version.replaceAll("(\\d+\\.\\d+)\\.\\d+", "$1");
    }

    private static MemberListResponse maskMembers(MemberListResponse response, Identity self) {
        MemberListResponse.Builder masked = response.toBuilder();
        masked.getMembersBuilderList().forEach(member -> {
            Member original = member.build();
            member.setID(maskMember(original.getID(), self)).clearPeerURLs().clearClientURLs();
            original.getPeerURLsList().forEach(url -> member.addPeerURLs(url.replace(self.peerUrl(), "own")));
            original.getClientURLsList().forEach(url -> member.addClientURLs(url.replace(self.clientUrl(), "own")));
        });
        return masked.build();
    }

    private static AlarmResponse maskAlarms(AlarmResponse response, Identity self) {
        Comparator<AlarmMember> order =
                Comparator.comparing(AlarmMember::getMemberID).thenComparing(AlarmMember::getAlarmValue);
        AlarmResponse.Builder masked = response.toBuilder().clearAlarms();
        response.getAlarmsList().stream()
                .map(alarm -> alarm.toBuilder()
                        .setMemberID(maskMember(alarm.getMemberID(), self))
                        .build())
                .sorted(order)
                .forEach(masked::addAlarms);
        return masked.build();
    }

    private static Pair normalizeTimeToLive(
            LeaseTimeToLiveResponse a, LeaseTimeToLiveResponse b, long toleranceSeconds) {
        boolean close = Math.abs(a.getTTL() - b.getTTL()) <= toleranceSeconds
                && a.getTTL() >= 0
                && b.getTTL() >= 0
                && a.getTTL() <= a.getGrantedTTL()
                && b.getTTL() <= b.getGrantedTTL();
        return new Pair(maskTimeToLive(a, close), maskTimeToLive(b, close));
    }

    private static LeaseTimeToLiveResponse maskTimeToLive(LeaseTimeToLiveResponse response, boolean hideTtl) {
        LeaseTimeToLiveResponse.Builder masked = response.toBuilder().clearKeys();
        Stream<ByteString> keys = response.getKeysList().stream();
        keys.sorted(ByteString.unsignedLexicographicalComparator()).forEach(masked::addKeys);
        return hideTtl ? masked.clearTTL().build() : masked.build();
    }

    private static AuthenticateResponse maskToken(AuthenticateResponse response) {
        String form = response.getToken()
                .replaceAll("^[a-zA-Z]{16}\\.[1-9][0-9]*$", "<simple>")
                .replaceAll("^[\\w-]+\\.[\\w-]+\\.[\\w-]+$", "<jwt>");
        return response.toBuilder().setToken(form).build();
    }

    private static boolean isOrderedByExpiry(LeaseLeasesResponse response, InferredState state) {
        for (int i = 1; i < response.getLeasesCount(); i++) {
            if (state.expiresBefore(
                    response.getLeases(i).getID(), response.getLeases(i - 1).getID())) {
                return false;
            }
        }
        return true;
    }

    private static LeaseLeasesResponse keepLeasesWithKeys(LeaseLeasesResponse response, InferredState state) {
        LeaseLeasesResponse.Builder kept = response.toBuilder().clearLeases();
        response.getLeasesList().stream()
                .filter(lease -> !state.hasNoKeys(lease.getID()))
                .forEach(kept::addLeases);
        return kept.build();
    }

    private static LeaseLeasesResponse sortLeases(LeaseLeasesResponse response) {
        LeaseLeasesResponse.Builder sorted = response.toBuilder().clearLeases();
        response.getLeasesList().stream()
                .sorted(Comparator.comparingLong(lease -> lease.getID()))
                .forEach(sorted::addLeases);
        return sorted.build();
    }
}
