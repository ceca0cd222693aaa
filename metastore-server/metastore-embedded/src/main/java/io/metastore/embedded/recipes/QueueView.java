package io.metastore.embedded.recipes;

import io.metastore.embedded.client.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One consumer's copy of a queue's keys, without the values, and the claims that its workers hold. Thread-safe. */
final class QueueView {
    /** A job or a claim, with the revision of its last put. A job that adds its own ID again thus goes to the end. */
    record Entry(String id, long revision) {}

    private final QueueKeys keys;
    private final Map<String, Entry> jobs = new HashMap<>();
    private final Set<String> claimed = new HashSet<>();
    private final NavigableSet<Entry> free =
            new TreeSet<>(Comparator.comparingLong(Entry::revision).thenComparing(Entry::id));
    private final Set<String> idleConsumers = new HashSet<>();

    /** The claims that were passed to workers. Each stays until it is returned, or the watch reports its deletion. */
    private final Map<String, Entry> held = new HashMap<>();
    /** Claims with this consumer's lease, which may have no holder. */
    private final List<Entry> unchecked = new ArrayList<>();

    private long leaseId;
    private long freeSinceNanos;

    QueueView(QueueKeys keys) {
        this.keys = keys;
    }

    synchronized void setLease(long id) {
        leaseId = id;
    }

    /** Replaces the copy by a listing. */
    synchronized void reset(List<KeyValue> listing) {
        jobs.clear();
        claimed.clear();
        free.clear();
        idleConsumers.clear();
        listing.forEach(entry -> apply(entry.key(), entry.modRevision(), entry));
        List.copyOf(held.keySet()).stream().filter(id -> !claimed.contains(id)).forEach(id -> {
            held.remove(id);
            refresh(id);
        });
    }

    /** Applies a put, or a deletion if {@code entry} is null. */
    synchronized void apply(String key, long revision, @Nullable KeyValue entry) {
        if (key.startsWith(keys.job(""))) {
            String id = key.substring(keys.job("").length());
            Entry before = entry == null ? jobs.remove(id) : jobs.put(id, new Entry(id, revision));
            if (before != null) {
                free.remove(before);
            }
            refresh(id);
        } else if (key.startsWith(keys.claim(""))) {
            applyClaim(key.substring(keys.claim("").length()), revision, entry);
        } else if (key.startsWith(keys.line() + "/")) {
            var unused = entry == null ? idleConsumers.remove(key) : idleConsumers.add(key);
        }
    }

    private void applyClaim(String id, long revision, @Nullable KeyValue entry) {
        if (entry == null) {
            claimed.remove(id);
            held.computeIfPresent(id, (same, claim) -> claim.revision() < revision ? null : claim);
        } else {
            claimed.add(id);
            if (leaseId != 0 && entry.leaseId() == leaseId) {
                unchecked.add(new Entry(id, entry.createRevision()));
            }
        }
        refresh(id);
    }

    private void refresh(String id) {
        Entry job = jobs.get(id);
        if (job == null) {
            return;
        }
        if (claimed.contains(id) || held.containsKey(id)) {
            free.remove(job);
        } else if (free.add(job) && free.size() == 1) {
            freeSinceNanos = System.nanoTime();
        }
    }

    synchronized List<Entry> oldestFree(int count) {
        List<Entry> oldest = new ArrayList<>();
        for (var each = free.iterator(); each.hasNext() && oldest.size() < count; ) {
            oldest.add(each.next());
        }
        return oldest;
    }

    /** Returns for how long some job has been free without a break, or 0. */
    synchronized long backlogNanos() {
        return free.isEmpty() ? 0 : System.nanoTime() - freeSinceNanos;
    }

    synchronized int idleConsumers() {
        return idleConsumers.size();
    }

    synchronized void onClaimed(Entry claim) {
        held.put(claim.id(), claim);
        refresh(claim.id());
    }

    synchronized void onReturned(Entry claim) {
        held.remove(claim.id(), claim);
        unchecked.add(claim);
        refresh(claim.id());
    }

    /** Takes the claims that no worker holds: those that were returned, and those whose response was lost. */
    synchronized List<Entry> takeAbandoned() {
        List<Entry> abandoned = unchecked.stream()
                .filter(claim -> claimed.contains(claim.id()) && !claim.equals(held.get(claim.id())))
                .distinct()
                .toList();
        unchecked.clear();
        return abandoned;
    }
}
