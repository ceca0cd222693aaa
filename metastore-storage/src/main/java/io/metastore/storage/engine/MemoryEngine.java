package io.metastore.storage.engine;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory engine, for tests and embedding: one immutable tree per bucket, all replaced at once
 * by a write.
 */
public final class MemoryEngine implements KvEngine {
    private final long maxRestoreBytes;
    private final ReentrantLock writeLock = new ReentrantLock();
    // Written under writeLock; null once closed. The map is never changed.
    private volatile @Nullable Map<Bucket, PersistentTree> trees = emptyTrees();

    public MemoryEngine() {
        this(Runtime.getRuntime().maxMemory() / 3 * 2);
    }

    /** @param maxRestoreBytes the heap that a checkpoint may fill; a larger one is rejected before the heap runs out */
    MemoryEngine(long maxRestoreBytes) {
        this.maxRestoreBytes = maxRestoreBytes;
        FormatVersion.check(this, "memory");
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        return tree(bucket).get(key);
    }

    @Override
    public Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        return tree(bucket).cursor(from, to, false);
    }

    @Override
    public Cursor reverseCursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        return tree(bucket).cursor(from, to, true);
    }

    @Override
    public EngineSnapshot snapshot() {
        return new MemorySnapshot(open());
    }

    @Override
    public EngineBatch newBatch() {
        return new MemoryBatch();
    }

    @Override
    public void write(EngineBatch batch) {
        if (!(batch instanceof MemoryBatch ours)) {
            throw new IllegalArgumentException("a batch of another engine");
        }
        writeLock.lock();
        try {
            Map<Bucket, PersistentTree> changed = new EnumMap<>(open());
            for (Operation operation : ours.list) {
                changed.computeIfPresent(operation.bucket, (bucket, tree) -> operation.applyTo(tree));
            }
            trees = changed;
        } finally {
            writeLock.unlock();
        }
    }

    @Override
    public void flush() {
        open();
    }

    @Override
    public void checkpoint(Path directory) {
        checkpointOf(this, directory);
    }

    /** Writes any engine's content as a checkpoint that needs no RocksDB. */
    public static void checkpointOf(KvEngine engine, Path directory) {
        try (EngineSnapshot content = engine.snapshot()) {
            MemoryDump.write(content, directory);
        }
    }

    @Override
    public void restore(Path checkpoint) {
        Map<Bucket, PersistentTree> content = emptyTrees();
        // The old content stays on the heap during the restore. Old and new together may exceed the limit by a quarter.
        long limit = Math.min(maxRestoreBytes, maxRestoreBytes + maxRestoreBytes / 4 - heapBytes());
        read(checkpoint, (bucket, key, value) -> {
            content.computeIfPresent(bucket, (id, tree) -> tree.put(key, value));
            if (heapBytesOf(content) > limit) {
                throw new EngineException("the data in " + checkpoint
                        + " does not fit the memory storage engine, which can load " + limit
                        + " bytes: raise --memory-budget or the heap size, or use --storage-engine=rocksdb");
            }
        });
        writeLock.lock();
        try {
            open();
            trees = content;
        } finally {
            writeLock.unlock();
        }
        FormatVersion.check(this, checkpoint.toString());
    }

    @Override
    public void compact() {
        open();
    }

    @Override
    public @Nullable Path directory() {
        return null;
    }

    /** Estimates, in constant time, the heap that the current content occupies. Returns 0 once the engine is closed. */
    public long heapBytes() {
        Map<Bucket, PersistentTree> content = trees;
        return content == null ? 0 : heapBytesOf(content);
    }

    private static long heapBytesOf(Map<Bucket, PersistentTree> content) {
        long bytes = 0;
        for (PersistentTree tree : content.values()) {
            bytes += tree.heapBytes();
        }
        return bytes;
    }

    @Override
    public long bytesUsed() {
        long bytes = 0;
        for (PersistentTree tree : open().values()) {
            try (Cursor cursor = tree.cursor(null, null, false)) {
                while (cursor.next()) {
                    bytes += cursor.key().length + cursor.value().length;
                }
            }
        }
        return bytes;
    }

    @Override
    public void close() {
        writeLock.lock();
        try {
            trees = null;
        } finally {
            writeLock.unlock();
        }
    }

    private Map<Bucket, PersistentTree> open() {
        Map<Bucket, PersistentTree> content = trees;
        if (content == null) {
            throw new EngineClosedException();
        }
        return content;
    }

    private static void read(Path checkpoint, RecordSink sink) {
        if (CheckpointFormat.of(checkpoint) == CheckpointFormat.MEMORY) {
            MemoryDump.read(checkpoint, sink);
            return;
        }
        try {
            RocksConversion.read(checkpoint, sink);
        } catch (LinkageError missing) {
            throw new EngineException(
                    checkpoint
                            + " was written by the rocksdb storage engine: add the dependency org.rocksdb:rocksdbjni, which the memory engine needs to convert it, or start from a backup with restoreFrom",
                    missing);
        }
    }

    private PersistentTree tree(Bucket bucket) {
        return open().getOrDefault(bucket, PersistentTree.EMPTY);
    }

    private static Map<Bucket, PersistentTree> emptyTrees() {
        Map<Bucket, PersistentTree> empty = new EnumMap<>(Bucket.class);
        for (Bucket bucket : Bucket.values()) {
            empty.put(bucket, PersistentTree.EMPTY);
        }
        return empty;
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Operation(Bucket bucket, byte[] key, byte @Nullable [] value) {
        PersistentTree applyTo(PersistentTree tree) {
            return value == null ? tree.remove(key) : tree.put(key, value);
        }
    }

    private record MemorySnapshot(Map<Bucket, PersistentTree> content) implements EngineSnapshot {
        @Override
        public byte @Nullable [] get(Bucket bucket, byte[] key) {
            return content.getOrDefault(bucket, PersistentTree.EMPTY).get(key);
        }

        @Override
        public Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
            return content.getOrDefault(bucket, PersistentTree.EMPTY).cursor(from, to, false);
        }

        @Override
        public void close() {}
    }

    private static final class MemoryBatch implements EngineBatch {
        private final List<Operation> list = new ArrayList<>();
        private int bytes;

        @Override
        public void put(Bucket bucket, byte[] key, byte[] value) {
            add(new Operation(bucket, key.clone(), value.clone()), key.length + value.length);
        }

        @Override
        public void put(Bucket bucket, byte[] key, byte[] head, int headLength, byte[] rest) {
            byte[] value = Arrays.copyOf(head, headLength + rest.length);
            System.arraycopy(rest, 0, value, headLength, rest.length);
            add(new Operation(bucket, key.clone(), value), key.length + value.length);
        }

        @Override
        public void delete(Bucket bucket, byte[] key) {
            add(new Operation(bucket, key.clone(), null), key.length);
        }

        @Override
        public int operations() {
            return list.size();
        }

        @Override
        public int bytes() {
            return bytes;
        }

        @Override
        public void clear() {
            list.clear();
            bytes = 0;
        }

        private void add(Operation operation, int size) {
            list.add(operation);
            bytes += size;
        }
    }
}
