package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.storage.LogManager;
import java.util.List;

/**
 * Accepts entries that a follower has already compacted. A leader sends them again if their acknowledgements were lost.
 * jraft takes them for a conflict, so the leader probes ever older indexes and the follower never catches up.
 *
 * <p>Compacted entries are committed and therefore match the log of any leader whose term the follower accepts.
 */
final class CompactedEntries {
    private CompactedEntries() {}

    /** Returns the request without the entries that precede the follower's log. */
    static AppendEntriesRequest skip(AppendEntriesRequest request, LogManager log) {
        long previous = request.getPrevLogIndex();
        long first = log.getFirstLogIndex();
        if (previous >= first || first == 1 || (previous == 0 && request.getEntriesCount() == 0)) {
            return request;
        }
        // The oldest index with a known term. The latest snapshot ends either just before the log or within it.
        long oldest = log.getTerm(first - 1) == 0 ? first : first - 1;
        long term = log.getTerm(oldest);
        if (previous == oldest || term == 0) { // no term after a concurrent compaction
            return request;
        }
        List<EntryMeta> entries = request.getEntriesList();
        int skipped = (int) Math.min(entries.size(), oldest - previous);
        long skippedBytes =
                entries.stream().limit(skipped).mapToLong(EntryMeta::getDataLen).sum();
        return request.toBuilder()
                .setPrevLogIndex(oldest)
                .setPrevLogTerm(
                        previous + skipped == oldest ? entries.get(skipped - 1).getTerm() : term)
                .clearEntries()
                .addAllEntries(entries.subList(skipped, entries.size()))
                .setData(request.getData().substring(Math.toIntExact(skippedBytes)))
                .build();
    }
}
