package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.MarksFile;
import io.metastore.raft.internal.storage.VoterMarks;
import io.metastore.raft.internal.storage.VoterMarks.Position;
import io.metastore.raft.internal.storage.VoterMarks.Report;
import io.metastore.raft.internal.workaround.JraftInternals;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.log.SegmentedLog;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects {@link VoterMarks} to jraft's messages, which carry the reports in a field of their own. Thread-safe. */
public final class VoteGuard {
    private static final Logger log = LoggerFactory.getLogger(VoteGuard.class);

    /** A field number that neither jraft nor {@link LeaderCheck} uses. */
    private static final int REPORT_FIELD = 1001;

    /** Election timeouts for which a peer's log counts as known. A member without a leader campaigns within three. */
    private static final int SIGHTING_TIMEOUTS = 8;

    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The last entry that a follower has acknowledged to the leader of a term. */
    private record Acknowledged(long leaderTerm, long index) {}

    private final PatchedNode node;
    private final long self;
    private final SegmentedLog segments;
    private final long heartbeatNanos;
    private final MarksFile file;
    private final VoterMarks marks;
    private final Map<Long, Acknowledged> acknowledged = new ConcurrentHashMap<>();
    private final Map<Long, Long> reportedAt = new ConcurrentHashMap<>();
    private volatile long nextLog = System.nanoTime();

    /** Reads the stored marks. */
    public VoteGuard(PatchedNode node, RaftConfig config, SegmentedLog segments, Executor later) {
        this.node = node;
        this.self = config.memberId();
        this.segments = segments;
        this.heartbeatNanos = config.heartbeatInterval().toNanos();
        this.file = new MarksFile(Directories.voterMarks(config.dir()), later);
        this.marks = new VoterMarks(
                self,
                file.content(),
                this::lastEntry,
                SIGHTING_TIMEOUTS * config.electionTimeout().toNanos());
    }

    /** jraft reads a stored entry to find its term, which the log's index has too. */
    private Position lastEntry() {
        long durable = segments.durableIndex();
        long term = segments.termAt(durable);
        if (term != 0 && durable == node.lastIndex()) {
            return new Position(term, durable);
        }
        LogId last = node.lastEntry();
        return new Position(last.getTerm(), last.getIndex());
    }

    public void leaderKnown() {
        marks.leaderKnown();
    }

    /** See {@link VoterMarks#recoveryIndex}. */
    public long recoveryIndex(long term) {
        return marks.recoveryIndex(term);
    }

    public void flush() {
        file.flush();
    }

    // As the sender

    /** Adds a report to a request that needs one. Only for a vote request does it take the node lock. */
    Message outgoing(long member, Message request) {
        if (request instanceof RequestVoteRequest) {
            return withReport(request, marks.campaign(voters(), System.nanoTime()));
        }
        long term = 0;
        if (request instanceof InstallSnapshotRequest install) {
            term = install.getTerm();
        } else if (request instanceof AppendEntriesRequest append
                && append.getEntriesCount() == 0
                && (!JraftInternals.isHeartbeat(append) || isReportDue(member))) {
            term = append.getTerm(); // a follower that has gone back gets a probe or a snapshot before any entry
        }
        return term != 0 && term == node.currentTerm() ? withReport(request, marks.lead(heldIn(term))) : request;
    }

    /** Linearizable reads send heartbeats too, and most of those need no report. */
    private boolean isReportDue(long member) {
        long now = System.nanoTime();
        Long last = reportedAt.get(member);
        boolean due = last == null || now - last >= heartbeatNanos / 2;
        if (due) {
            reportedAt.put(member, now);
        }
        return due;
    }

    /** Records that a follower has fsynced the entries up to {@code index}. */
    void acknowledged(long member, long term, long index) {
        acknowledged.put(member, new Acknowledged(term, index));
    }

    private Map<Long, Position> heldIn(long term) {
        long committed = Math.min(node.lastQuorumIndex(), segments.durableIndex());
        acknowledged(self, term, committed);
        Map<Long, Position> held = new HashMap<>();
        acknowledged.forEach((member, entry) -> {
            long index = Math.min(committed, entry.index);
            long entryTerm = entry.leaderTerm == term ? segments.termAt(index) : 0;
            if (entryTerm != 0) {
                held.put(member, new Position(entryTerm, index));
            }
        });
        return held;
    }

    /** Returns the response as jraft may see it: a vote that must not count becomes a refusal. */
    RequestVoteResponse checked(long voter, RequestVoteRequest request, RequestVoteResponse response) {
        Optional<Report> sent = reportIn(response);
        sent.ifPresent(report -> hear(voter, report));
        // A voter that sends no report grants its vote only if its log is at most the candidate's.
        Report report = sent.orElse(Report.of(lastOf(request)));
        boolean counts = response.getGranted()
                && marks.mayCount(voter, report, request.getTerm(), request.getPreVote(), voters(), System.nanoTime());
        file.store(marks);
        if (report.wentBack() || marks.wentBack()) {
            explain(marks.wentBack() ? self : voter);
        }
        return counts == response.getGranted()
                ? response
                : response.toBuilder().setGranted(false).build();
    }

    // As the receiver

    /** Returns the response to a request that jraft must not see; otherwise null. */
    @Nullable
    Message refusalOf(Message request) {
        boolean concerned = request instanceof RequestVoteRequest
                || marks.wentBack()
                || request.getUnknownFields().hasField(REPORT_FIELD);
        if (!concerned) {
            return null;
        }
        if (!node.isRunning()) {
            return ErrorResponse.newBuilder()
                    .setErrorCode(RaftError.ENOENT.getNumber())
                    .setErrorMsg("Raft has not started")
                    .build();
        }
        if (request instanceof RequestVoteRequest vote) {
            return mayGrant(vote)
                    ? null
                    : RequestVoteResponse.newBuilder()
                            .setTerm(node.currentTerm())
                            .setGranted(false)
                            .build();
        }
        if (request instanceof AppendEntriesRequest append) {
            follow(request, append.getTerm(), append.getCommittedIndex());
        } else if (request instanceof InstallSnapshotRequest install) {
            follow(request, install.getTerm(), install.getMeta().getLastIncludedIndex());
        }
        return null;
    }

    private boolean mayGrant(RequestVoteRequest request) {
        PeerId peer = new PeerId();
        long candidate = peer.parse(request.getServerId()) ? PeerIds.memberId(peer) : 0;
        Report report = reportIn(request).orElse(Report.of(lastOf(request)));
        hear(candidate, report);
        boolean may = marks.mayVoteFor(candidate, report);
        file.store(marks);
        return may;
    }

    private void follow(Message request, long term, long committed) {
        if (term < node.currentTerm()) {
            return;
        }
        boolean before = marks.wentBack();
        Report sent = reportIn(request).orElse(Report.of(new Position(term, committed)));
        marks.follow(new Report(new Position(term, sent.last().index()), false, false, sent.marks()));
        file.store(marks);
        if (marks.wentBack() && !before) {
            log.warn("this member's data is older than its peers remember; it votes again once it has caught up");
        } else if (before && !marks.wentBack()) {
            log.info("this member has caught up, and votes again");
        }
    }

    /** Adds a report to a vote response. */
    Message responding(Message response) {
        return response instanceof RequestVoteResponse vote && !vote.hasErrorResponse() && node.isRunning()
                ? withReport(response, marks.respond())
                : response;
    }

    // Helpers

    private void hear(long member, Report report) {
        marks.hear(member, report, System.nanoTime());
        if (node.getLeaderId() != null) {
            marks.leaderKnown();
        }
    }

    private void explain(long member) {
        long now = System.nanoTime();
        if (now - nextLog >= 0) {
            nextLog = now + LOG_INTERVAL_NANOS;
            log.warn(
                    "a member's data is older than its peers remember, so its vote counts only while all voters run. Start the"
                            + " other members. If they are lost for good, start the member with the newest log (metastore"
                            + " inspect) with --force-new-cluster member={}",
                    Long.toHexString(member));
        }
    }

    private Set<Long> voters() {
        return node.latestConfiguration().listPeers().stream()
                .map(PeerIds::memberId)
                .collect(Collectors.toSet());
    }

    private static Position lastOf(RequestVoteRequest request) {
        return new Position(request.getLastLogTerm(), request.getLastLogIndex());
    }

    private Message withReport(Message message, Report report) {
        file.store(marks);
        UnknownFieldSet.Field field = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.copyFrom(MarksFile.encode(report)))
                .build();
        return message.toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(REPORT_FIELD, field)
                        .build())
                .build();
    }

    private static Optional<Report> reportIn(Message message) {
        return MarksFile.decode(ByteString.copyFrom(
                        message.getUnknownFields().getField(REPORT_FIELD).getLengthDelimitedList())
                .asReadOnlyByteBuffer());
    }
}
