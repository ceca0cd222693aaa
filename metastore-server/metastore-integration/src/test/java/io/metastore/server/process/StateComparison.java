package io.metastore.server.process;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.server.process.history.EventLog;
import io.metastore.server.process.history.ModelHash;
import io.metastore.server.process.history.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Compares an idle member's keys, hash of all revisions and lease attachments with a complete history. */
public final class StateComparison {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private final String label;
    private final ManagedChannel channel;
    private final EventLog log;
    private final List<Violation> violations = new ArrayList<>();
    private long compactRevision = -1;

    /** The comparison reads the member's local state through the channel. */
    public StateComparison(String label, ManagedChannel channel, EventLog log) {
        this.label = label;
        this.channel = channel;
        this.log = log;
    }

    /** Returns the differences. The given leases must exist. */
    public List<Violation> compare(Collection<Long> leases) {
        compareKeys();
        compareHash();
        leases.forEach(this::compareLease);
        return violations;
    }

    /** Returns the compact revision that the member reported, or -1 if it never compacted. */
    public long compactRevision() {
        return compactRevision;
    }

    private void compareKeys() {
        RangeResponse all = KVGrpc.newBlockingStub(channel)
                .withWaitForReady()
                .withDeadlineAfter(TIMEOUT)
                .range(RangeRequest.newBuilder()
                        .setKey(ZERO)
                        .setRangeEnd(ZERO)
                        .setSerializable(true)
                        .build());
        List<KeyValue> expected = new ArrayList<>(alive().values());
        if (!expected.equals(all.getKvsList()) || all.getHeader().getRevision() != log.lastRevision()) {
            differs("the store holds %d keys at revision %d, but its history implies %d at %d"
                    .formatted(all.getCount(), all.getHeader().getRevision(), expected.size(), log.lastRevision()));
        }
    }

    private Map<ByteString, KeyValue> alive() {
        TreeMap<ByteString, KeyValue> alive = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        log.byRevision()
                .values()
                .forEach(events -> events.forEach(event -> {
                    if (event.getType() == Event.EventType.PUT) {
                        alive.put(event.getKv().getKey(), event.getKv());
                    } else {
                        alive.remove(event.getKv().getKey());
                    }
                }));
        return alive;
    }

    private void compareHash() {
        HashKVResponse hash = TestClient.of(channel).within(TIMEOUT).hash();
        compactRevision = hash.getCompactRevision();
        int expected = ModelHash.of(log, compactRevision);
        if (hash.getHash() != expected) {
            differs("the hash at revision %d, compacted %d, is %d; replay gives %d"
                    .formatted(
                            hash.getHashRevision(),
                            compactRevision,
                            Integer.toUnsignedLong(hash.getHash()),
                            Integer.toUnsignedLong(expected)));
        }
    }

    private void compareLease(long id) {
        List<ByteString> attached = LeaseGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT)
                .leaseTimeToLive(Requests.timeToLive(id, true))
                .getKeysList()
                .stream()
                .sorted(ByteString.unsignedLexicographicalComparator())
                .toList();
        List<ByteString> expected = alive().values().stream()
                .filter(kv -> kv.getLease() == id)
                .map(KeyValue::getKey)
                .sorted(ByteString.unsignedLexicographicalComparator())
                .toList();
        if (!attached.equals(expected)) {
            differs("lease %d has keys %s, should have %s".formatted(id, attached, expected));
        }
    }

    private void differs(String detail) {
        violations.add(new Violation(Violation.Rule.ANSWER_IS_TRUE, label + " " + detail));
    }
}
