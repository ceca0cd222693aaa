package io.metastore.storage.state;

import com.google.protobuf.Message;
import io.metastore.api.log.FinishSeed;
import io.metastore.api.log.HashComparison;
import io.metastore.api.log.SourceAuth;
import io.metastore.api.log.SourceLeases;
import io.metastore.api.log.SourceRecords;
import io.metastore.api.log.StandbyState;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.RevisionBump;
import io.metastore.storage.mvcc.RevisionGaps;
import io.metastore.storage.mvcc.WriteTxn;
import io.metastore.storage.state.StandbyStore.Spool;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Applies the steps of a standby, which standby_log.proto describes. Confined to the apply thread. */
final class StandbySteps {
    private final StandbyStore store;
    private final WriteTxn keys;
    private final Lessor leases;
    private final AlarmStore alarms;
    private final AuthStore auth;

    StandbySteps(StandbyStore store, WriteTxn keys, Lessor leases, AlarmStore alarms, AuthStore auth) {
        this.store = store;
        this.keys = keys;
        this.leases = leases;
        this.alarms = alarms;
        this.auth = auth;
    }

    /** Whether the command changes state that a standby takes only from its source. */
    static boolean isLocalWrite(Command command) {
        Command inner = command instanceof Command.Asked asked ? asked.command() : command;
        return inner.needsIntactData()
                || inner instanceof Command.ChangeAuth
                || inner instanceof Command.LeaseCheckpoint;
    }

    boolean isActive() {
        return store.now().getActive();
    }

    /** Whether this release knows all fields of the step. */
    static boolean isKnown(StandbyStep step) {
        Stream<Message> parts = Stream.of(
                step,
                step.getRecords(),
                step.getSpool(),
                step.getFinishSeed(),
                step.getLeases(),
                step.getAuth(),
                step.getComparison(),
                step.getPromotion());
        SourceRecords records = step.hasSpool() ? step.getSpool() : step.getRecords();
        return Stream.concat(parts, records.getRecordsList().stream())
                .allMatch(part -> part.getUnknownFields().isEmpty());
    }

    /** Returns false if the step is stale or out of order, and has changed nothing. */
    boolean apply(StandbyStep step) {
        StandbyState state = store.now();
        if (!admits(state, step)) {
            return false;
        }
        set(edit().setSession(step.getSession())
                .setSequence(step.getSequence())
                .setSyncedMillis(Math.max(state.getSyncedMillis(), step.getSyncedMillis())));
        boolean seeding = state.getSeeds() == 0;
        switch (step.getKindCase()) {
            case BEGIN -> set(edit().setActive(true));
            case ATTACH -> {
                store.clearSpools(keys.batch());
                set(edit().setSourceClusterId(step.getAttach())
                        .setId(state.getId() == 0 ? step.getSession() : state.getId()));
            }
            case RECORDS -> copy(seeding, copier -> copier.copyAll(step.getRecords()));
            case SPOOL -> store.append(keys.batch(), Spool.RECORDS, step.getSpool());
            case APPLY_SPOOL -> copy(seeding, this::drainSpool);
            case FINISH_SEED -> finishSeed(step.getFinishSeed());
            case COMPACT -> compact(step.getCompact());
            case LEASES -> updateLeases(step.getLeases());
            case AUTH -> updateAuth(step.getAuth());
            case COMPARISON -> compared(step.getComparison());
            case STOP -> stop(step.getStop());
            case PROMOTION -> promote(step.getPromotion().getFenced(), 0);
            case FORCE_PROMOTION -> promote(false, step.getForcePromotion());
            case UNLOCK -> disableAuth();
            case KIND_NOT_SET -> {} // only confirms the session
        }
        return true;
    }

    private boolean admits(StandbyState state, StandbyStep step) {
        boolean follows = state.getActive() && state.getStopReason().isEmpty();
        boolean isNext =
                follows && step.getSession() == state.getSession() && step.getSequence() == state.getSequence() + 1;
        return switch (step.getKindCase()) {
            case BEGIN -> state.equals(StandbyState.getDefaultInstance()) && keys.revision() == 1;
            case ATTACH ->
                follows
                        && ((state.getSeeds() == 0 && keys.revision() == 1)
                                || state.getSourceClusterId() == step.getAttach());
            case PROMOTION ->
                isNext
                        && state.getSeeds() > 0
                        && state.getMismatchRevision() == 0
                        && step.getPromotion().getRevision() == keys.revision();
            case FORCE_PROMOTION ->
                state.getActive()
                        && state.getSeeds() > 0
                        && step.getForcePromotion() > 0
                        && step.getForcePromotion() < Long.MAX_VALUE / 2 - keys.revision();
            case COMPARISON ->
                isNext || (state.getFenced() && step.getComparison().getRevision() == state.getPromotedRevision());
            case UNLOCK -> state.getActive() && auth.stateNow().lacksAdministrator();
            default -> isNext;
        };
    }

    private void copy(boolean seeding, Consumer<RecordCopier> records) {
        RecordCopier copier = new RecordCopier(keys, leases, seeding);
        records.accept(copier);
        if (copier.mismatchRevision() != 0) {
            setMismatch(copier.mismatchRevision());
            stop("revision " + copier.mismatchRevision() + " of the source does not follow from the standby's data");
        }
    }

    private void drainSpool(RecordCopier copier) {
        store.drain(keys.batch(), Spool.RECORDS, SourceRecords.parser(), copier::copyAll);
    }

    private void finishSeed(FinishSeed seed) {
        copy(true, this::drainSpool);
        long[] bounds =
                seed.getRevisionGapsList().stream().mapToLong(Long::longValue).toArray();
        for (RevisionGaps.Gap gap : RevisionGaps.of(bounds).gaps()) {
            if (gap.after() >= keys.gaps().end()) {
                keys.skip(gap);
            }
        }
        keys.compactGap(seed.getCompactRevision());
        if (seed.getBumpRevision() != RevisionBump.NONE) {
            RevisionBump.write(keys.batch(), seed.getBumpRevision());
        }
        set(edit().setSeeds(store.now().getSeeds() + 1));
    }

    private void compact(long revision) {
        if (revision > keys.compactedRevision() && revision <= keys.revision()) {
            keys.compact(revision);
        }
    }

    private void updateLeases(SourceLeases update) {
        for (LeaseGrantRequest lease : update.getPresentList()) {
            if (lease.getID() != Lease.NONE) {
                leases.grant(
                        keys.batch(), new Lease(lease.getID(), Math.min(lease.getTTL(), Lease.MAX_TTL_SECONDS), 0));
            }
        }
        for (long id : update.getAbsentList()) {
            if (leases.existsNow(id) && !isInUse(id, update)) {
                for (Key key : leases.scanKeysNow(id)) {
                    keys.reserveRow(key);
                    leases.detach(keys.batch(), id, key);
                }
                leases.revoke(keys.batch(), id);
            }
        }
    }

    /** Whether the deletion of the lease's keys may still arrive, or its ID was granted again. In etcd a key can also outlive its lease. */
    private boolean isInUse(long id, SourceLeases update) {
        for (Key key : leases.scanKeysNow(id)) {
            Head head = keys.head(key);
            if (keys.revision() < update.getListedBefore()
                    || (head != null && head.modRevision() > update.getListedAfter())) {
                return true;
            }
        }
        return false;
    }

    private void updateAuth(SourceAuth part) {
        store.append(keys.batch(), Spool.AUTH, part);
        if (part.getLast()) {
            SourceAuth.Builder all = SourceAuth.newBuilder();
            store.drain(keys.batch(), Spool.AUTH, SourceAuth.parser(), all::mergeFrom);
            auth.replace(keys.batch(), part.getEnabled(), part.getRevision(), all.getUsersList(), all.getRolesList());
        }
    }

    private void disableAuth() {
        AuthState now = auth.stateNow();
        auth.replace(
                keys.batch(),
                false,
                now.revision(),
                List.copyOf(now.users().values()),
                List.copyOf(now.roles().values()));
    }

    private void compared(HashComparison comparison) {
        setMismatch(comparison.getEqual() ? 0 : comparison.getRevision());
        if (comparison.getEqual()) {
            set(edit().setVerifiedRevision(comparison.getRevision()).setVerifiedMillis(comparison.getMillis()));
        }
    }

    /** The alarm names the source's cluster ID, which sets it apart from the alarms of members. */
    private void setMismatch(long revision) {
        set(edit().setMismatchRevision(revision));
        if (revision == 0) {
            disarm();
        } else if (store.now().getActive()) {
            alarms.activate(keys.batch(), store.now().getSourceClusterId(), AlarmType.CORRUPT_VALUE);
        }
    }

    private void disarm() {
        alarms.deactivate(keys.batch(), store.now().getSourceClusterId(), AlarmType.CORRUPT_VALUE);
    }

    private void stop(String reason) {
        store.clearSpools(keys.batch());
        set(edit().setStopReason(reason));
    }

    private void promote(boolean fenced, long bump) {
        store.clearSpools(keys.batch());
        disarm();
        set(edit().setActive(false)
                .setPromotedRevision(keys.revision())
                .setPromotionBump(bump)
                .setFenced(fenced));
        if (bump > 0) {
            keys.compactGap(keys.revision() + bump);
            RevisionBump.write(keys.batch(), keys.revision());
        }
    }

    private StandbyState.Builder edit() {
        return store.now().toBuilder();
    }

    private void set(StandbyState.Builder state) {
        store.set(keys.batch(), state);
    }
}
