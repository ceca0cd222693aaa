package io.metastore.raft.internal.storage;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.codec.LogEntryCodecFactory;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import io.metastore.raft.LogConflict;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.workaround.UnreadableEntry;
import io.metastore.raft.log.LogRecord;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adapts {@link SegmentedLog} to jraft. Any failure is fatal and never retried.
 *
 * <p>Also tracks the configurations in the log. It sees an entry that adds a voter before jraft acts on it.
 */
public final class JraftLogStorage implements LogStorage {

    /** Record kind for non-data entries, which jraft encodes. */
    private static final byte CONFIGURATION = 1;

    private static final byte OTHER = 2;

    private static final LogEntryCodecFactory CODEC = LogEntryV2CodecFactory.getInstance();

    private final SegmentedLog log;
    private final PeerId self;
    private final Supplier<AppliedHint.Entry> lastApplied;
    private final FatalErrors fatal;
    private final RecentEntries recent = new RecentEntries();

    private volatile boolean soleVoter;

    /** Configurations that are durable in the log, oldest first. */
    private volatile List<ConfigurationEntry> configurations = List.of();

    public JraftLogStorage(SegmentedLog log, PeerId self, Supplier<AppliedHint.Entry> lastApplied, FatalErrors fatal) {
        this.lastApplied = lastApplied;
        this.log = log;
        this.self = self;
        this.fatal = fatal;
    }

    /** Whether the newest configuration in the log is this member alone, with no change of it in flight. */
    public boolean isSoleVoter() {
        return soleVoter;
    }

    /**
     * Whether a member is in the last committed configuration or a later one. A new leader can revert an uncommitted
     * configuration.
     *
     * @param committed the commit index
     */
    public boolean isInUse(PeerId member, long committed) {
        List<ConfigurationEntry> known = configurations;
        for (int i = known.size() - 1; i >= 0; i--) {
            ConfigurationEntry each = known.get(i);
            if (each.contains(member) || each.containsLearner(member)) {
                return true;
            }
            if (each.getId().getIndex() <= committed) {
                return false;
            }
        }
        return !known.isEmpty(); // the previous configuration is compacted and may have included any member
    }

    @Override
    public boolean init(LogStorageOptions options) {
        ConfigurationManager manager = options.getConfigurationManager();
        List<ConfigurationEntry> found = new ArrayList<>();
        for (long index : log.markedIndexes()) {
            LogEntry entry = getEntry(index);
            if (entry == null || entry instanceof UnreadableEntry) {
                return false;
            }
            if (entry.getType() == EntryType.ENTRY_TYPE_CONFIGURATION) {
                manager.add(configurationOf(entry));
                soleVoter = containsOnlySelf(entry);
                found.add(configurationOf(entry));
            }
        }
        configurations = List.copyOf(found);
        return true;
    }

    private static ConfigurationEntry configurationOf(LogEntry entry) {
        Configuration old = entry.getOldPeers() == null
                ? new Configuration()
                : new Configuration(entry.getOldPeers(), entry.getOldLearners());
        return new ConfigurationEntry(
                new LogId(entry.getId().getIndex(), entry.getId().getTerm()),
                new Configuration(entry.getPeers(), entry.getLearners()),
                old);
    }

    private boolean containsOnlySelf(LogEntry configuration) {
        List<PeerId> old = configuration.getOldPeers();
        return (old == null || old.isEmpty())
                && configuration.getPeers().size() == 1
                && configuration.getPeers().get(0).getEndpoint().equals(self.getEndpoint());
    }

    @Override
    public long getFirstLogIndex() {
        return log.firstIndex();
    }

    @Override
    public long getLastLogIndex() {
        return log.lastIndex();
    }

    @Override
    public @Nullable LogEntry getEntry(long index) {
        LogEntry known = recent.get(index);
        if (known != null) {
            return known;
        }
        try {
            LogRecord found = log.read(index);
            return found == null ? null : decode(index, found);
        } catch (IOException | RuntimeException e) {
            fatal.report(String.format(Locale.ROOT, "entry %d of the raft log cannot be read", index), e);
            return new UnreadableEntry(index, log.termAt(index), e);
        }
    }

    @Override
    @Deprecated
    public long getTerm(long index) {
        return log.termAt(index);
    }

    @Override
    public boolean appendEntry(LogEntry entry) {
        return appendEntries(List.of(entry)) == 1;
    }

    @Override
    public int appendEntries(List<LogEntry> entries) {
        if (entries.isEmpty()) {
            return 0;
        }
        try {
            List<LogRecord> records = new ArrayList<>(entries.size());
            List<ConfigurationEntry> added = new ArrayList<>(0);
            long term = log.lastTerm();
            for (LogEntry entry : entries) {
                if (entry.getId().getTerm() < term) {
                    throw new IllegalStateException(entry.getId() + " would follow an entry of term " + term);
                }
                term = entry.getId().getTerm();
                records.add(encode(entry));
                if (entry.getType() == EntryType.ENTRY_TYPE_CONFIGURATION) {
                    soleVoter = containsOnlySelf(entry);
                    added.add(configurationOf(entry));
                }
            }
            log.append(entries.get(0).getId().getIndex(), records);
            if (soleVoter) {
                // Skip the cache: with a sole voter, only learners could need these entries.
                recent.clear();
            } else {
                entries.forEach(recent::add);
            }
            if (!added.isEmpty()) {
                added.addAll(0, configurations);
                configurations = List.copyOf(added);
            }
            return entries.size();
        } catch (IOException | RuntimeException e) {
            fatal.report("raft log cannot be written", e);
            return 0;
        }
    }

    @Override
    public boolean truncatePrefix(long firstIndexKept) {
        recent.dropBefore(firstIndexKept);
        keepConfigurations(index -> index >= firstIndexKept);
        return change("truncated at its start", () -> log.truncatePrefix(firstIndexKept));
    }

    @Override
    public boolean truncateSuffix(long lastIndexKept) {
        if (!mayDropAfter(lastIndexKept)) {
            return false;
        }
        soleVoter = false;
        recent.dropAfter(lastIndexKept);
        keepConfigurations(index -> index <= lastIndexKept);
        return change("truncated at its end", () -> log.truncateSuffix(lastIndexKept));
    }

    @Override
    public boolean reset(long nextLogIndex) {
        if (!mayDropAfter(nextLogIndex - 1)) {
            return false;
        }
        soleVoter = false;
        recent.clear();
        configurations = List.of();
        return change("reset", () -> log.reset(nextLogIndex));
    }

    /** After a snapshot install, the log can have another entry at the applied index. That one must go. */
    private boolean mayDropAfter(long index) {
        AppliedHint.Entry applied = lastApplied.get();
        if (index >= applied.index() || log.termAt(applied.index()) != applied.term()) {
            return true;
        }
        fatal.report(
                "the leader has another history",
                new LogConflict(applied.index(), applied.term(), "the leader has other entries after " + index));
        return false;
    }

    private void keepConfigurations(LongPredicate kept) {
        configurations = configurations.stream()
                .filter(each -> kept.test(each.getId().getIndex()))
                .toList();
    }

    private interface Change {
        void run() throws IOException;
    }

    private boolean change(String operation, Change change) {
        try {
            change.run();
            return true;
        } catch (IOException | RuntimeException e) {
            fatal.report("raft log cannot be " + operation, e);
            return false;
        }
    }

    /** The owner closes the log. */
    @Override
    public void shutdown() {}

    /** Converts an entry to its stored form. */
    public static LogRecord encode(LogEntry entry) {
        long checksum = entry.hasChecksum() ? entry.getChecksum() : 0;
        long term = entry.getId().getTerm();
        return switch (entry.getType()) {
            case ENTRY_TYPE_DATA -> new LogRecord(term, LogRecord.DATA, checksum, entry.getData());
            case ENTRY_TYPE_CONFIGURATION -> new LogRecord(term, CONFIGURATION, checksum, encodedByJraft(entry));
            default -> new LogRecord(term, OTHER, checksum, encodedByJraft(entry));
        };
    }

    private static ByteBuffer encodedByJraft(LogEntry entry) {
        return ByteBuffer.wrap(CODEC.encoder().encode(entry));
    }

    public static LogEntry decode(long index, LogRecord source) throws IOException {
        if (source.kind() != LogRecord.DATA) {
            LogEntry entry = CODEC.decoder().decode(source.data().array());
            if (entry == null || entry.getId().getIndex() != index || entry.isCorrupted()) {
                throw new IOException(String.format(Locale.ROOT, "entry %d does not decode", index));
            }
            return entry;
        }
        LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
        entry.setId(new LogId(index, source.term()));
        entry.setData(source.data());
        if (source.checksum() != 0) {
            entry.setChecksum(source.checksum());
        }
        return entry;
    }
}
