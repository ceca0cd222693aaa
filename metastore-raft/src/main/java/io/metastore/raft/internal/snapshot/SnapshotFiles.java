package io.metastore.raft.internal.snapshot;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.SnapshotStorage;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotMetaTable;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.SnapshotWork;
import io.metastore.raft.internal.io.Fsync;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.workaround.AppliedStateSnapshotReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves and loads the state through jraft's snapshot writer and reader.
 *
 * <p>The state machine fixes the content on the apply thread. On the snapshot thread, its files are written, fsynced and recorded in
 * a {@link SnapshotManifest}. Only then does jraft rename the snapshot, delete the previous one and compact the log.
 * Nothing is loaded before the manifest was checked.
 */
public final class SnapshotFiles {

    private static final Logger log = LoggerFactory.getLogger(SnapshotFiles.class);

    /** jraft drops a received snapshot without notice if it turns out to be stale. */
    private static final long LOAD_NANOS = TimeUnit.MINUTES.toNanos(1);

    static final Path STATE = Path.of("state");

    private final Path root;
    private final boolean fsync;
    private final ReplicatedStateMachine machine;
    private final Executor executor;
    private final ThreadFactory downloadThreads;
    private final FatalErrors fatal;
    private final RaftObserver observer;

    /** Metadata of the latest snapshot; null until one is saved or loaded. */
    private volatile @Nullable SnapshotMeta newestMeta;

    private volatile long newestBytes;

    /** The snapshot that was just downloaded. Its checksums were verified while its files were written. */
    private volatile @Nullable SnapshotManifest downloaded;

    private volatile boolean downloading;
    private volatile long loadedBy = System.nanoTime();

    private final SnapshotDownloads downloads;
    private final Object renewing = new Object();

    public SnapshotFiles(
            Path root,
            boolean fsync,
            ReplicatedStateMachine machine,
            Executor executor,
            ThreadFactory downloadThreads,
            FatalErrors fatal,
            RaftObserver observer) {
        this.root = root;
        this.fsync = fsync;
        this.machine = machine;
        this.executor = executor;
        this.downloadThreads = downloadThreads;
        this.fatal = fatal;
        this.observer = observer;
        this.downloads = new SnapshotDownloads(root, machine::isImmutable);
        downloads.discardIfShortOfSpace();
    }

    /** The index of the latest snapshot; 0 if there is none. */
    public long newestIndex() {
        SnapshotMeta meta = newestMeta;
        return meta == null ? 0 : meta.getLastIncludedIndex();
    }

    public long newestBytes() {
        return newestBytes;
    }

    /** Prepares the download of the leader's snapshot into {@code storage}. */
    public SnapshotFetch fetch(RemoteSnapshot remote, SnapshotStorage storage) {
        return new SnapshotFetch(remote, storage, downloads, downloadThreads, new SnapshotFetch.Progress() {
            @Override
            public void started() {
                downloading = true;
            }

            @Override
            public void verified(SnapshotManifest manifest) {
                downloaded = manifest;
            }

            @Override
            public void stopped() {
                loadedBy = System.nanoTime() + (downloaded == null ? 0 : LOAD_NANOS);
                downloads.discardIfShortOfSpace();
                downloading = false;
            }
        });
    }

    /** Whether a download is in flight, or has not yet replaced the state. */
    public boolean isReceiving() {
        return downloading || loadedBy - System.nanoTime() > 0;
    }

    /** The newest finished snapshot below {@code root}. */
    public static Optional<Path> newest(Path root) throws IOException {
        try (Stream<Path> all = Files.list(root)) {
            return all.filter(path -> indexOf(path) >= 0).max((a, b) -> Long.compare(indexOf(a), indexOf(b)));
        }
    }

    private static long indexOf(Path snapshot) {
        String name = snapshot.getFileName().toString();
        String prefix = Snapshot.JRAFT_SNAPSHOT_PREFIX;
        return name.matches(prefix + "[0-9]+") ? Long.parseLong(name.substring(prefix.length())) : -1;
    }

    /** Runs on the apply thread. */
    public void save(SnapshotWriter writer, Closure done) {
        long start = System.nanoTime();
        try {
            SnapshotMeta meta = writer.getCurrentMeta();
            long index = meta.getLastIncludedIndex();
            if (index > machine.appliedIndex()) {
                // The last entries were internal to jraft: only the applied index must advance.
                machine.appliedEmpty(index, meta.getLastIncludedTerm());
            }
            Path snapshot = Path.of(writer.getPath());
            long neededBytes = machine.saveBytes();
            long freeBytes = snapshot.toFile().getUsableSpace();
            if (freeBytes < neededBytes) {
                log.warn("not enough disk space for a snapshot neededBytes={} freeBytes={}", neededBytes, freeBytes);
                // jraft treats only EIO as fatal.
                done.run(new Status(
                        RaftError.EAGAIN,
                        "it needs %s bytes of free disk space, but %s are free",
                        neededBytes,
                        freeBytes));
                return;
            }
            Path state = Files.createDirectories(snapshot.resolve(STATE));
            SnapshotWork work = machine.save(state);
            executor.execute(() -> {
                if (finish(work, snapshot, meta, writer, done)) {
                    observer.snapshotSaved(System.nanoTime() - start);
                }
            });
        } catch (Throwable failure) {
            fail("the state cannot be saved", failure, done);
        }
    }

    private boolean finish(SnapshotWork work, Path snapshot, SnapshotMeta meta, SnapshotWriter writer, Closure done) {
        try {
            work.finish();
            Map<String, SnapshotManifest.Content> files = describeFiles(snapshot);
            var manifest = new SnapshotManifest(meta.getLastIncludedIndex(), meta.getLastIncludedTerm(), files);
            manifest.write(snapshot);
            writer.addFile(SnapshotManifest.FILE_NAME, MetaChecksum.of(meta));
            files.keySet().forEach(writer::addFile);
            newestMeta = meta;
            newestBytes = manifest.bytes();
            downloads.discard(); // left by a transfer that the member no longer needed
            log.info("snapshot taken index={} files={}", meta.getLastIncludedIndex(), files.size());
            done.run(Status.OK());
            return true;
        } catch (Throwable failure) {
            fail("a snapshot cannot be written", failure, done);
            return false;
        }
    }

    /**
     * Whether a snapshot may fail because the host has deleted all snapshots. A member without fsync promises nothing to its
     * next start, so it continues. A download does not count, because the state must be loaded from it.
     */
    public boolean wasCleanedAway(Throwable failure) {
        boolean cleaned = !fsync && !downloading && Files.notExists(root);
        if (cleaned) {
            log.warn("the files of a snapshot were deleted while it was written reason={}", failure.toString());
        }
        return cleaned;
    }

    private void fail(String description, Throwable failure, Closure done) {
        if (wasCleanedAway(failure)) {
            done.run(new Status(RaftError.EAGAIN, "%s: %s", description, failure));
            return;
        }
        fatal.report(description, failure);
        done.run(new Status(RaftError.EIO, "%s: %s", description, failure));
    }

    /**
     * Fsyncs and checksums all files. A hard link shared with the previous snapshot keeps its recorded checksum, which
     * describes the original content.
     */
    private Map<String, SnapshotManifest.Content> describeFiles(Path snapshot) throws IOException {
        Map<Object, SnapshotManifest.Content> known = previous();
        Map<String, SnapshotManifest.Content> files = new HashMap<>();
        Set<Path> directories = new HashSet<>();
        long syncNanos = 0;
        for (Path file : SnapshotManifest.filesIn(snapshot, STATE)) {
            SnapshotManifest.Content content = known.get(keyOf(file));
            if (content == null || content.length() != Files.size(file)) {
                syncNanos += force(file);
                content = SnapshotManifest.Content.of(file);
            }
            files.put(SnapshotManifest.nameOf(snapshot, file), content);
            for (Path dir = file.getParent(); dir != null && dir.startsWith(snapshot); dir = dir.getParent()) {
                directories.add(dir);
            }
        }
        for (Path dir : directories) {
            syncNanos += force(dir);
        }
        syncNanos += force(snapshot);
        if (fsync) {
            observer.snapshotSynced(syncNanos);
        }
        return files;
    }

    /** Fsyncs the path and returns the elapsed time. */
    private long force(Path path) throws IOException {
        long start = System.nanoTime();
        if (fsync) {
            Fsync.force(path);
        }
        return System.nanoTime() - start;
    }

    private Map<Object, SnapshotManifest.Content> previous() throws IOException {
        Map<Object, SnapshotManifest.Content> known = new HashMap<>();
        Optional<Path> newest = newest(root);
        if (newest.isPresent()) {
            Path snapshot = newest.get();
            for (var entry : manifestEntriesOf(snapshot).entrySet()) {
                Path file = snapshot.resolve(entry.getKey());
                if (Files.exists(file)) {
                    known.put(keyOf(file), entry.getValue());
                }
            }
        }
        return known;
    }

    static Map<String, SnapshotManifest.Content> manifestEntriesOf(Path snapshot) {
        try {
            return SnapshotManifest.read(snapshot).files();
        } catch (IOException unreadable) {
            // The new snapshot will replace it.
            log.warn("the manifest of the last snapshot cannot be read: recomputing all checksums", unreadable);
            return Map.of();
        }
    }

    /** A key that is equal for hard links to the same file. */
    private static Object keyOf(Path file) throws IOException {
        Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        return Objects.requireNonNullElse(key, file);
    }

    /** The reader to load at start-up; null if there is nothing to load. */
    public @Nullable SnapshotReader atStart(@Nullable SnapshotReader newest) {
        return AppliedStateSnapshotReader.orSnapshot(newest, machine, fatal);
    }

    /** Runs on the apply thread. If the state is ahead of the snapshot, keeps it and only verifies the snapshot. */
    public boolean load(SnapshotReader offered) {
        SnapshotReader reader = offered instanceof AppliedStateSnapshotReader kept ? kept.snapshot() : offered;
        if (reader == null) {
            return true;
        }
        try {
            Path snapshot = Path.of(reader.getPath());
            SnapshotManifest manifest = SnapshotManifest.read(snapshot);
            MetaChecksum.verify(snapshot, manifest);
            boolean newer = manifest.index() > machine.appliedIndex();
            manifest.verify(snapshot, STATE, newer && !manifest.equals(downloaded));
            downloaded = null;
            if (newer) {
                machine.load(snapshot.resolve(STATE), manifest.index(), manifest.term());
                if (machine.appliedIndex() < manifest.index()) {
                    throw new IOException("the state in " + snapshot + " ends with entry " + machine.appliedIndex()
                            + ", but the snapshot includes entry " + manifest.index());
                }
                log.info("snapshot loaded index={} term={}", manifest.index(), manifest.term());
            }
            loadedBy = System.nanoTime();
            newestMeta = reader.load();
            newestBytes = manifest.bytes();
            return true;
        } catch (Throwable failure) {
            fatal.report("a snapshot cannot be loaded", failure);
            return false;
        }
    }

    /**
     * Rewrites the latest snapshot's metadata file before jraft reads it to send the snapshot. jraft does not verify
     * the file, and an unparsable one would stop the leader. Thread-safe.
     */
    public void renewMeta() {
        synchronized (renewing) {
            SnapshotMeta meta = newestMeta;
            if (meta == null) {
                return;
            }
            Path snapshot = root.resolve(Snapshot.JRAFT_SNAPSHOT_PREFIX + meta.getLastIncludedIndex());
            try {
                if (Files.isDirectory(snapshot)) {
                    writeMeta(snapshot, meta);
                }
            } catch (IOException e) {
                log.warn("cannot rewrite the snapshot metadata in {}", snapshot, e);
            }
        }
    }

    /** Completes a snapshot by writing jraft's metadata file. */
    public static void writeMeta(Path snapshot, SnapshotMeta meta) throws IOException {
        LocalSnapshotMetaTable table = new LocalSnapshotMetaTable(new RaftOptions());
        table.setMeta(meta);
        LocalFileMeta noChecksum = LocalFileMeta.getDefaultInstance();
        table.addFile(SnapshotManifest.FILE_NAME, MetaChecksum.of(meta));
        for (Path file : SnapshotManifest.filesIn(snapshot, STATE)) {
            table.addFile(SnapshotManifest.nameOf(snapshot, file), noChecksum);
        }
        if (!table.saveToFile(
                snapshot.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE).toString())) {
            throw new IOException("cannot write the meta data of " + snapshot);
        }
    }
}
