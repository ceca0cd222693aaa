package io.metastore.server.internal.member.running;

import io.metastore.api.EtcdError;
import io.metastore.server.config.Version;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the initial members, this member's name and client URLs, and the cluster version. A member serves no clients
 * until these are committed (etcd: server.go, publishV3). Blocks; each step is idempotent and retried until it
 * succeeds.
 */
public final class MemberAttributesPublisher {
    private static final Logger LOG = LoggerFactory.getLogger(MemberAttributesPublisher.class);
    private static final long ATTEMPT_SECONDS = 30;
    private static final long PAUSE_MILLIS = 200;

    private final MemberStore members;
    private final Function<List<Command>, CompletableFuture<Outcome>> submit;
    private final BooleanSupplier removed;
    private final BooleanSupplier closing;

    /**
     * @param submit proposes commands in one entry, and returns the outcome of the first
     * @param removed whether peers reject this member as removed
     * @param closing whether this member is stopping or has failed
     */
    public MemberAttributesPublisher(
            MemberStore members,
            Function<List<Command>, CompletableFuture<Outcome>> submit,
            BooleanSupplier removed,
            BooleanSupplier closing) {
        this.members = members;
        this.submit = submit;
        this.removed = removed;
        this.closing = closing;
    }

    /** Commits the member list of a new cluster, in one entry with its timeline ID. */
    public void bootstrap(List<Member> initialMembers, List<Command> timeline)
            throws StartException, InterruptedException {
        if (members.members().isEmpty() && members.removed().isEmpty() && !initialMembers.isEmpty()) {
            List<Command> commands = new ArrayList<>(List.of(new Command.FoundCluster(initialMembers)));
            commands.addAll(timeline);
            agree(commands);
        }
    }

    /**
     * Publishes the attributes.
     *
     * @param profile further commands for the same entry
     * @throws StartException if this member was removed, or stops first
     */
    public void publish(Member localMember, List<Command> profile) throws StartException, InterruptedException {
        Member published = members.find(localMember.id())
                .map(known -> known.started(localMember.name(), localMember.clientUrls()))
                .orElse(localMember);
        List<Command> commands = new ArrayList<>(profile);
        if (!members.members().contains(published)) {
            commands.add(0, new Command.PublishMember(published));
        }
        if (!commands.isEmpty()) {
            agree(commands);
        }
        if (members.clusterVersion().isEmpty()) {
            agree(List.of(new Command.SetClusterVersion(Version.CLUSTER)));
        }
        LOG.info("published local member to cluster through raft member={}", Long.toHexString(localMember.id()));
    }

    private void agree(List<Command> commands) throws StartException, InterruptedException {
        while (true) {
            try {
                Outcome outcome = submit.apply(commands).get(ATTEMPT_SECONDS, TimeUnit.SECONDS);
                if (outcome instanceof Outcome.Rejected rejected) {
                    if (rejected.error() == EtcdError.MEMBER_NOT_FOUND) {
                        awaitRemoval();
                        throw Bootstrap.removed(null);
                    }
                    throw new StartException(
                            "cannot publish this member: " + rejected.error().text());
                }
                return;
            } catch (ExecutionException | TimeoutException failure) {
                if (removed.getAsBoolean()) {
                    throw Bootstrap.removed(failure);
                }
                if (closing.getAsBoolean()) {
                    throw new StartException("the member stopped before it published its attributes", failure);
                }
                LOG.warn("cannot publish this member yet reason={}", String.valueOf(failure.getMessage()));
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        }
    }

    /**
     * A removed member stays in Raft until the configuration without it is committed: see {@link MemberRemovalMonitor}.
     */
    private void awaitRemoval() throws InterruptedException {
        while (!removed.getAsBoolean() && !closing.getAsBoolean()) {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
    }
}
