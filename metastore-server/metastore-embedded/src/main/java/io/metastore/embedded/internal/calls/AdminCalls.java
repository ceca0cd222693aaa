package io.metastore.embedded.internal.calls;

import com.google.common.collect.Comparators;
import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmResponse;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.embedded.client.Admin;
import io.metastore.embedded.client.Alarm;
import io.metastore.embedded.client.ClusterMember;
import io.metastore.embedded.client.MemberStatus;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.SnapshotDownload;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts administrative operations to requests of the Cluster and Maintenance services. */
public final class AdminCalls implements Admin {
    private static final Logger LOG = LoggerFactory.getLogger(AdminCalls.class);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
    private static final Duration MIN_RECLAIM_TIMEOUT = Duration.ofMinutes(10);

    private final Rpc rpc;

    public AdminCalls(Rpc rpc) {
        this.rpc = rpc;
    }

    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return Futures.await(rpc.call(method, request));
    }

    @Override
    public MemberStatus status() {
        StatusResponse status = call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        ResponseHeader header = status.getHeader();
        return new MemberStatus(
                header.getClusterId(),
                header.getMemberId(),
                status.getLeader(),
                status.getIsLearner(),
                status.getVersion(),
                header.getRevision(),
                status.getDbSize(),
                status.getDbSizeInUse(),
                status.getDbSizeQuota());
    }

    @Override
    public List<ClusterMember> members() {
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        return call(ClusterGrpc.getMemberListMethod(), request).getMembersList().stream()
                .map(AdminCalls::member)
                .toList();
    }

    private static ClusterMember member(Member member) {
        return new ClusterMember(
                member.getID(),
                member.getName(),
                member.getPeerURLsList().stream().map(URI::create).toList(),
                member.getClientURLsList().stream().map(AdminCalls::clientUrl).toList(),
                member.getIsLearner());
    }

    /** etcd's gRPC proxy lists itself without a scheme. */
    private static URI clientUrl(String url) {
        return URI.create(url.contains("/") || url.startsWith("unix") ? url : "//" + url);
    }

    @Override
    public List<Alarm> alarms() {
        return listAlarms().getAlarmsList().stream()
                .filter(alarm -> alarm.getAlarm() == AlarmType.NOSPACE || alarm.getAlarm() == AlarmType.CORRUPT)
                .map(alarm -> new Alarm(
                        alarm.getMemberID(),
                        alarm.getAlarm() == AlarmType.NOSPACE ? Alarm.Kind.NO_SPACE : Alarm.Kind.CORRUPT))
                .toList();
    }

    private AlarmResponse listAlarms() {
        return call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
    }

    @Override
    public void disarm(Alarm alarm) {
        call(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                        .setMemberID(alarm.memberId())
                        .setAlarm(alarm.kind() == Alarm.Kind.NO_SPACE ? AlarmType.NOSPACE : AlarmType.CORRUPT)
                        .build());
    }

    @Override
    public ClusterMember addLearner(URI peerUrl) {
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl.toString())
                .setIsLearner(true)
                .build();
        return member(reconfigure(ClusterGrpc.getMemberAddMethod(), request).getMember());
    }

    @Override
    public void promote(long memberId) {
        reconfigure(
                ClusterGrpc.getMemberPromoteMethod(),
                MemberPromoteRequest.newBuilder().setID(memberId).build());
    }

    @Override
    public void remove(long memberId) {
        reconfigure(
                ClusterGrpc.getMemberRemoveMethod(),
                MemberRemoveRequest.newBuilder().setID(memberId).build());
    }

    /** Repeats a change while the cluster rejects it for a temporary reason. */
    private <Q, R> R reconfigure(MethodDescriptor<Q, R> method, Q request) {
        long start = System.nanoTime();
        while (true) {
            try {
                return call(method, request);
            } catch (RejectedException rejected) {
                if (!Errors.isTransient(rejected)
                        || Duration.ofNanos(System.nanoTime() - start).compareTo(rpc.timeout()) >= 0) {
                    throw rejected;
                }
                Futures.sleep(RETRY_PAUSE);
            }
        }
    }

    @Override
    public void reclaimSpace() {
        long revision = listAlarms().getHeader().getRevision(); // linearizable, unlike the status
        List<MetaStoreException> failures = new ArrayList<>();
        try {
            rpc.invoker().router().forEachMember(member -> {
                try {
                    new AdminCalls(new Rpc(rpc.runtime(), rpc.invoker().withRouter(member))).defragment(revision);
                } catch (MetaStoreException failure) {
                    failures.add(failure);
                }
            });
        } catch (CallException unroutable) {
            failures.add(Errors.ofRead(unroutable));
        }
        alarms().stream().filter(alarm -> alarm.kind() == Alarm.Kind.NO_SPACE).forEach(this::disarm);
        if (!failures.isEmpty()) {
            failures.stream().skip(1).forEach(failures.getFirst()::addSuppressed);
            throw failures.getFirst();
        }
    }

    private void defragment(long revision) {
        if (status().learner()) {
            return; // a learner rejects both requests
        }
        Rpc slow = rpc.withTimeout(Comparators.max(rpc.timeout(), MIN_RECLAIM_TIMEOUT));
        try {
            // Compact again on this member. Even a rejection proves that it has applied the earlier compaction.
            Futures.await(slow.call(
                    KVGrpc.getCompactMethod(),
                    CompactionRequest.newBuilder()
                            .setRevision(revision)
                            .setPhysical(true)
                            .build()));
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.COMPACTED) {
                throw rejected;
            }
        }
        Futures.await(slow.call(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance()));
    }

    @Override
    public void holdFeatureLevel(int level) {
        downgrade(DowngradeRequest.DowngradeAction.ENABLE, "level-" + level);
    }

    @Override
    public void releaseFeatureLevel() {
        downgrade(DowngradeRequest.DowngradeAction.CANCEL, "");
    }

    private void downgrade(DowngradeRequest.DowngradeAction action, String target) {
        call(
                MaintenanceGrpc.getDowngradeMethod(),
                DowngradeRequest.newBuilder()
                        .setAction(action)
                        .setVersion(target)
                        .build());
    }

    @Override
    public void snapshot(Path file) throws IOException {
        if (rpc.runtime().isClosed()) {
            throw ClientRuntime.closedError();
        }
        try {
            if (!SnapshotDownload.save(rpc.invoker(), file)) {
                LOG.warn("{} file={}", SnapshotDownload.UNCONFIRMED_WARNING, file);
            }
        } catch (CallException failure) {
            throw Errors.ofRead(failure);
        } catch (InterruptedException interrupted) {
            throw Futures.interrupted(interrupted);
        } finally {
            CallerThread.clean();
        }
    }
}
