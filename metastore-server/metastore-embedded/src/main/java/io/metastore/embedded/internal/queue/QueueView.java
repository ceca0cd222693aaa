package io.metastore.embedded.internal.queue;

import static java.util.Objects.requireNonNull;

import io.metastore.api.LockQueue;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.keys.StoredKeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One consumer's copy of a queue's keys, without the values of the jobs. Thread-safe. */
public final class QueueView {
    private static final Logger LOG = LoggerFactory.getLogger(QueueView.class);

    /** A free job, with the revisions of its keys, or 0 for an absent key. */
    public record Job(String id, long revision, long stateRevision, long claimRevision, int attempts) {}

    /** The keys of one ID. It must not change while it is in a sorted set. */
    private static final class Slot {
        final String id;
        long jobRevision;

        /** When this consumer first saw the job, or the end of its last delay if that is later. The store records no times. */
        long dueMillis;

        long stateRevision;
        JobState storedState = JobState.NEW;
        long claimRevision;

        /** A claim without a lease, as make-mirror copies it, has no holder. */
        long claimLease;

        /** The last claim that a worker of this consumer has received. */
        long receivedRevision;

        Slot(String id) {
            this.id = id;
        }

        JobState state() {
            return stateRevision >= jobRevision ? storedState : JobState.NEW;
        }

        /** A new state, such as that of a claim, ends any earlier delay. */
        void setState(long written, JobState stored) {
            stateRevision = written;
            storedState = stored;
            dueMillis = Math.min(dueMillis, System.currentTimeMillis());
        }

        /** A job goes to the end whenever it is added again, claimed or returned. */
        long place() {
            return Math.max(jobRevision, stateRevision);
        }

        Job job() {
            return new Job(id, jobRevision, stateRevision, claimRevision, state().attempts());
        }
    }

    private final QueueKeys keys;
    private final Map<String, Slot> slots = new HashMap<>();
    private final NavigableSet<Slot> ready =
            new TreeSet<>(Comparator.comparingLong(Slot::place).thenComparing(slot -> slot.id));
    private final NavigableSet<Slot> delayed =
            new TreeSet<>(Comparator.comparingLong((Slot slot) -> slot.state().notBeforeMillis())
                    .thenComparing(slot -> slot.id));
    /** The keys of the waiters in the line, with their create revisions. */
    private final Map<String, Long> idleConsumers = new HashMap<>();

    private final Set<String> deadLetters = new HashSet<>();

    /** The IDs that may have a claim that no worker has received. */
    private final Set<String> unreceived = new HashSet<>();

    /** The IDs that have a state without a job, and that no request is deleting. */
    private final SequencedSet<String> orphans = new LinkedHashSet<>();

    private long revision;
    private long leaseId;
    private long readySinceNanos;
    private boolean ambiguous;

    public QueueView(QueueKeys keys) {
        this.keys = keys;
    }

    synchronized void setLease(long id) {
        leaseId = id;
    }

    /** Replaces the copy by a listing. */
    public synchronized void reset(List<KeyValue> listing, long listedRevision) {
        Map<String, Slot> before = new HashMap<>(slots);
        slots.clear();
        ready.clear();
        delayed.clear();
        idleConsumers.clear();
        deadLetters.clear();
        orphans.clear();
        listing.forEach(entry -> apply(entry.key(), entry));
        slots.forEach((id, slot) -> {
            Slot known = before.getOrDefault(id, slot);
            if (known.place() == slot.place()) {
                slot.dueMillis = Math.min(known.dueMillis, slot.dueMillis);
            }
        });
        revision = listedRevision;
        ambiguous = false;
    }

    /** Takes a whole revision, because a completed job must not look free between the deletions of its keys. */
    public synchronized void apply(List<WatchEvent> events) {
        for (WatchEvent event : events) {
            apply(event.key(), event.current().orElse(null));
            revision = event.revision();
        }
    }

    /** Applies a put, or a deletion if {@code entry} is null. */
    private void apply(String key, @Nullable KeyValue entry) {
        if (key.indexOf('\uFFFD') >= 0 && !isText(entry)) {
            return;
        }
        long written = entry == null ? 0 : entry.modRevision();
        if (key.startsWith(keys.job(""))) {
            update(key.substring(keys.job("").length()), slot -> {
                slot.jobRevision = written;
                slot.dueMillis = System.currentTimeMillis();
            });
        } else if (key.startsWith(keys.claim(""))) {
            update(key.substring(keys.claim("").length()), slot -> {
                slot.claimRevision = written;
                slot.claimLease = entry == null ? 0 : entry.leaseId();
            });
        } else if (key.startsWith(keys.state(""))) {
            JobState stored =
                    entry == null ? JobState.NEW : JobState.parse(entry.value()).withRetryLimited();
            update(key.substring(keys.state("").length()), slot -> slot.setState(written, stored));
        } else if (key.startsWith(keys.line() + "/")) {
            String suffix = key.substring(keys.line().length() + 1);
            var _ = entry == null || !LockQueue.isWaiter(suffix, entry.leaseId())
                    ? idleConsumers.remove(key)
                    : idleConsumers.put(key, entry.createRevision());
        } else if (key.startsWith(keys.deadLetters().job(""))) {
            var _ = entry == null ? deadLetters.remove(key) : deadLetters.add(key);
        }
    }

    /** Decides about a key with a replacement character. A deletion does not say which bytes that stands for. */
    private boolean isText(@Nullable KeyValue entry) {
        if (entry == null) {
            ambiguous = true;
            return false;
        }
        Optional<String> name = StoredKeyValue.nameIfNotText(entry);
        name.ifPresent(escaped -> LOG.warn("the work queue skips a key that is not UTF-8 key={}", escaped));
        return name.isEmpty();
    }

    /** Whether the copy must be replaced by a listing. */
    public synchronized boolean isAmbiguous() {
        return ambiguous;
    }

    private void update(String id, Consumer<Slot> change) {
        Slot slot = slots.computeIfAbsent(id, Slot::new);
        ready.remove(slot);
        delayed.remove(slot);
        change.accept(slot);
        if (slot.jobRevision == 0 && slot.stateRevision == 0 && slot.claimRevision == 0) {
            slots.remove(id);
        }
        if (isUnreceived(slot)) {
            unreceived.add(id);
        }
        var _ = isOrphan(slot) ? orphans.add(id) : orphans.remove(id);
        if (slot.jobRevision != 0 && slot.claimLease == 0) {
            slot.dueMillis = Math.max(slot.dueMillis, slot.state().notBeforeMillis());
            if (slot.state().notBeforeMillis() > System.currentTimeMillis()) {
                delayed.add(slot);
            } else {
                markReady(slot);
            }
        }
    }

    private void markReady(Slot slot) {
        if (ready.add(slot) && ready.size() == 1) {
            readySinceNanos = System.nanoTime();
        }
    }

    private boolean isUnreceived(Slot slot) {
        return leaseId != 0 && slot.claimLease == leaseId && slot.claimRevision != slot.receivedRevision;
    }

    private static boolean isOrphan(Slot slot) {
        return slot.jobRevision == 0 && slot.stateRevision != 0;
    }

    /** Records a claim that a worker receives, which the watch may report earlier or later. */
    synchronized void onReceived(String id, long claimRevision, long claimLease) {
        update(id, slot -> {
            slot.receivedRevision = Math.max(slot.receivedRevision, claimRevision);
            if (claimRevision > revision) {
                slot.claimRevision = claimRevision;
                slot.claimLease = claimLease;
            }
        });
    }

    /**
     * Returns the claims of this consumer that no worker has received, because a response was lost or a proxy has repeated the
     * request. Returns each once. Call it only between claims.
     */
    synchronized List<Job> takeUnreceived() {
        List<Job> taken = unreceived.stream()
                .map(slots::get)
                .filter(slot -> slot != null && isUnreceived(slot))
                .map(Slot::job)
                .toList();
        unreceived.clear();
        return taken;
    }

    /** Returns states whose job another client has deleted. Returns each once. */
    synchronized List<Job> takeOrphans(int limit) {
        List<Job> taken = new ArrayList<>();
        while (taken.size() < limit && !orphans.isEmpty()) {
            taken.add(requireNonNull(slots.get(orphans.removeFirst())).job());
        }
        return taken;
    }

    /** Makes {@link #takeOrphans} return this ID again, if it still has a state without a job. */
    synchronized void checkAgain(String id) {
        Slot slot = slots.get(id);
        if (slot != null && isOrphan(slot)) {
            orphans.add(id);
        }
    }

    /** Counts the free jobs that are due. */
    public synchronized int readyCount() {
        while (millisUntilDue() <= 0) {
            markReady(delayed.removeFirst());
        }
        return ready.size();
    }

    public synchronized long millisUntilDue() {
        return delayed.isEmpty()
                ? Long.MAX_VALUE
                : delayed.getFirst().state().notBeforeMillis() - System.currentTimeMillis();
    }

    synchronized List<Job> oldestReady(int count) {
        return ready.stream().limit(count).map(Slot::job).toList();
    }

    /** Returns for how long some job has been ready without a break, or 0. */
    public synchronized long backlogNanos() {
        return readyCount() == 0 ? 0 : System.nanoTime() - readySinceNanos;
    }

    public synchronized int idleConsumers() {
        return idleConsumers.size();
    }

    /** Whether the copy has seen all earlier holders of the lock leave the line, and so has their claims. */
    public synchronized boolean hasSeenHandoverTo(long fencingToken) {
        return idleConsumers.values().stream().allMatch(joined -> joined >= fencingToken);
    }

    public synchronized int deadLetterCount() {
        return deadLetters.size();
    }

    public synchronized long jobCount() {
        return slots.values().stream().filter(slot -> slot.jobRevision != 0).count();
    }

    /** Returns for how long the oldest job has been due. */
    public synchronized long oldestAgeMillis() {
        long now = System.currentTimeMillis();
        return now
                - slots.values().stream()
                        .filter(slot -> slot.jobRevision != 0)
                        .mapToLong(slot -> slot.dueMillis)
                        .reduce(now, Math::min);
    }
}
