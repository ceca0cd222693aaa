package io.metastore.embedded.internal.transactions;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.embedded.internal.keys.ScanPage;
import io.metastore.embedded.internal.keys.StoredKeyValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Records the reads and writes of one run of a transaction's function. The first read fixes the revision of all others. */
final class Attempt implements Transaction {
    /** A request of this size is assumed to fit any server's limit, so that small ones need no padding. */
    private static final int ALWAYS_ACCEPTED_BYTES = 12 * 1024;

    private final KvCalls kv;
    private final Map<String, Optional<KeyValue>> reads = new HashMap<>();
    private final Set<String> prefixes = new HashSet<>();
    /** Empty for a deletion. */
    private final Map<String, Optional<KeyValue>> writes = new LinkedHashMap<>();

    private final List<Condition> required = new ArrayList<>();
    private long revision;
    private @Nullable RejectedException failedRead;
    private long failedReadNanos;
    private boolean finished;

    /** See {@link Transactions#markAddsJob}. */
    boolean addsJob;

    /** See {@link Transactions#markDropsJob}. */
    boolean dropsJob;

    // The request is padded to this size, with a key that starts like this one.
    private long minRequestBytes;
    private ByteString paddedKey = ByteString.EMPTY;

    /** @param revision 0 for the latest */
    Attempt(KvCalls kv, long revision) {
        this.kv = kv;
        this.revision = revision;
    }

    @Override
    public Optional<KeyValue> get(String key) {
        requireRunning();
        Optional<KeyValue> written = writes.get(key);
        return written != null ? written : reads.computeIfAbsent(key, unread -> read(() -> fetch(key)));
    }

    /** The member has confirmed the revision for the first read, so later ones need no quorum. */
    private Optional<KeyValue> fetch(String key) {
        RangeRequest request = kv.namespace()
                .single(key)
                .range()
                .setRevision(revision)
                .setSerializable(revision != 0)
                .build();
        RangeResponse response = Futures.await(kv.rpc().call(KVGrpc.getRangeMethod(), request));
        revision = revision == 0 ? response.getHeader().getRevision() : revision;
        return kv.namespace().first(response);
    }

    @Override
    public List<KeyValue> getPrefix(String prefix) {
        requireRunning();
        Map<String, Optional<KeyValue>> found = new HashMap<>();
        read(() -> {
            ScanPage scan =
                    Futures.await(ScanPage.first(kv, Query.prefix(prefix).atRevision(revision)));
            revision = scan.revision();
            for (KeyValue entry : scan) {
                StoredKeyValue.nameIfNotText(entry).ifPresent(name -> {
                    throw new RejectedException(
                            Reason.INVALID_REQUEST, "the prefix has a key that is not UTF-8: " + name);
                });
                found.put(entry.key(), Optional.of(entry));
            }
            return scan;
        });
        prefixes.add(prefix);
        reads.putAll(found);
        writes.forEach((key, entry) -> {
            if (key.startsWith(prefix)) {
                found.put(key, entry);
            }
        });
        return found.values().stream()
                .flatMap(Optional::stream)
                .sorted(Comparator.comparing(KeyValue::keyBytes, Arrays::compareUnsigned))
                .toList();
    }

    /** Nothing was sent that could take effect, so every failure is a rejection. */
    private <T> T read(Supplier<T> request) {
        long start = kv.rpc().runtime().nanoTime();
        try {
            // A thread of a fork-join pool runs unrelated tasks while it waits.
            return FunctionScope.run(null, request);
        } catch (MetaStoreException failure) {
            if (!isRepeatable(failure)) {
                throw Errors.withoutEffect(failure);
            }
            failedRead = new RejectedException(Reason.UNAVAILABLE, String.valueOf(failure.getMessage()));
            failedReadNanos = start;
            throw failedRead;
        }
    }

    /** Whether a new run can succeed. After a failover, the member can be behind this run's revision. */
    static boolean isRepeatable(MetaStoreException failure) {
        return Errors.isTransient(failure)
                || failure.reason() == Reason.COMPACTED
                || Errors.is(failure, EtcdError.FUTURE_REVISION);
    }

    @Override
    public void apply(Op write) {
        requireRunning();
        switch (write.kind()) {
            case GET -> throw new IllegalArgumentException("expected a write, found " + write);
            case PUT -> writes.put(write.key(), Optional.of(entryOf(write)));
            case DELETE -> writes.put(write.key(), Optional.empty());
            case DELETE_PREFIX -> {
                var _ = Keys.encode(write.key()); // rejects the empty prefix
                getPrefix(write.key()).forEach(entry -> writes.put(entry.key(), Optional.empty()));
            }
        }
    }

    private KeyValue entryOf(Op put) {
        long lease = put.keepsLease()
                ? get(put.key())
                        .orElseThrow(() -> new RejectedException(
                                Reason.INVALID_REQUEST, "cannot replace the absent key " + put.key()))
                        .leaseId()
                : put.leaseId();
        return new StoredKeyValue(io.metastore.api.rpc.KeyValue.newBuilder()
                .setKey(Keys.encode(put.key()))
                .setValue(ByteString.copyFrom(put.value()))
                .setLease(lease)
                .build());
    }

    @Override
    public void require(Condition condition) {
        requireRunning();
        required.add(condition);
    }

    private void requireRunning() {
        if (finished) {
            throw new IllegalStateException("a transaction is valid only while its function runs");
        }
    }

    /** Ends the run. Returns the failure of a read if the run must be repeated, even if the function has caught that. */
    Optional<RejectedException> finish() {
        finished = true;
        return Optional.ofNullable(failedRead);
    }

    /** When the read that failed was sent. */
    long failedReadNanos() {
        return failedReadNanos;
    }

    /** The revision of the reads, or 0 if there are none. */
    long revision() {
        return revision;
    }

    /** Whether the reads have the same results at a later revision. It repeats them, so their number has no limit. */
    boolean isCurrentAt(long later) {
        if (later == revision) {
            return true;
        }
        Attempt repeated = new Attempt(kv, later);
        prefixes.forEach(repeated::getPrefix);
        reads.keySet().forEach(repeated::get);
        return repeated.reads.equals(reads);
    }

    /**
     * A restore can bring back a key of a prefix with its old revision, which no condition notices. So if a prefix was read, this
     * returns a read that fails unless the store's history has this run's revision.
     */
    List<RequestOp> historyCheck() {
        return prefixes.stream()
                .limit(1)
                .map(prefix -> RequestOp.newBuilder()
                        .setRequestRange(kv.namespace().prefixOrAll(prefix).countFirst().toBuilder()
                                .setRevision(revision))
                        .build())
                .toList();
    }

    /** Returns the writes, on the condition that the reads are current and the required conditions true. */
    TxnRequest.Builder request() {
        List<Condition> conditions = unchanged();
        conditions.addAll(required);
        TxnRequest.Builder request =
                kv.request(new Txn(conditions, List.of(), List.of())).addAllSuccess(operations());
        return minRequestBytes > ALWAYS_ACCEPTED_BYTES ? pad(request) : request;
    }

    /** See {@link Transactions#requireRoom}. */
    void requireRoom(String key, int copies, long otherBytes) {
        paddedKey = kv.namespace().encode(key);
        minRequestBytes = Math.max(minRequestBytes, (long) copies * paddedKey.size() + otherBytes);
    }

    /**
     * Only the server knows its limit. The padding deletes a key that is not UTF-8, and so is none of a recipe's. In the failure branch it
     * counts towards no limit of operations, and it needs no further permission.
     */
    private TxnRequest.Builder pad(TxnRequest.Builder request) {
        long missing = minRequestBytes - request.build().getSerializedSize() - paddedKey.size();
        if (missing <= 0) {
            return request;
        }
        byte[] padding = new byte[Math.toIntExact(missing)];
        Arrays.fill(padding, (byte) 0xff);
        Keys absent = new Keys(paddedKey.concat(ByteString.copyFrom(padding)), ByteString.EMPTY);
        return request.addFailure(RequestOp.newBuilder().setRequestDeleteRange(absent.delete()));
    }

    Namespace namespace() {
        return kv.namespace();
    }

    /** The conditions that are true if no read is outdated. A prefix's own condition cannot notice a deleted key. */
    private List<Condition> unchanged() {
        List<Condition> conditions = new ArrayList<>();
        reads.forEach((key, entry) -> conditions.add(
                Condition.modifiedAt(key, entry.map(KeyValue::modRevision).orElse(0L))));
        prefixes.forEach(prefix ->
                conditions.add(Condition.modifiedBefore(prefix, revision + 1).forPrefix()));
        return conditions;
    }

    List<Condition> required() {
        return required;
    }

    boolean hasPut() {
        return writes.values().stream().anyMatch(Optional::isPresent);
    }

    List<ByteString> writtenKeys() {
        return writes.keySet().stream().map(kv.namespace()::encode).toList();
    }

    List<ByteString> readKeys() {
        return reads.keySet().stream().map(kv.namespace()::encode).toList();
    }

    List<ByteString> readPrefixes() {
        return prefixes.stream()
                .map(prefix -> kv.namespace().child(prefix).root())
                .toList();
    }

    private List<RequestOp> operations() {
        List<RequestOp> operations = new ArrayList<>();
        writes.forEach((key, entry) -> {
            Keys stored = kv.namespace().single(key);
            RequestOp.Builder operation = RequestOp.newBuilder();
            entry.ifPresentOrElse(
                    put -> operation.setRequestPut(PutRequest.newBuilder()
                            .setKey(stored.start())
                            .setValue(ByteString.copyFrom(put.valueBytes()))
                            .setLease(put.leaseId())),
                    () -> operation.setRequestDeleteRange(stored.delete()));
            operations.add(operation.build());
        });
        return operations;
    }
}
