package io.metastore.raft.internal.snapshot;

import io.metastore.raft.internal.snapshot.RemoteSnapshot.UnavailableException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Downloads several files of a snapshot at once, so that round trips, writes and fsyncs overlap. The first failure
 * cancels the other files.
 */
final class ParallelDownload {
    private record File(String name, SnapshotManifest.Content content, Path target) {}

    private final RemoteSnapshot remote;
    private final Queue<File> remaining = new ConcurrentLinkedQueue<>();
    private final AtomicLong reusedBytes = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();

    ParallelDownload(RemoteSnapshot remote, SnapshotManifest manifest, Map<String, Path> targets) {
        this.remote = remote;
        // Largest first, so that the transfer does not end with one long file.
        manifest.files().entrySet().stream()
                .map(file ->
                        new File(file.getKey(), file.getValue(), Objects.requireNonNull(targets.get(file.getKey()))))
                .sorted(Comparator.comparingLong(file -> -file.content.length()))
                .forEach(remaining::add);
    }

    /** Returns the bytes reused from earlier transfers. No file is written after it returns or throws. */
    long run(ThreadFactory threads) throws IOException, UnavailableException, InterruptedException {
        List<CompletableFuture<Void>> workers = new ArrayList<>();
        try {
            for (int i = Math.min(remote.maxRequests(), remaining.size()); i > 1; i--) {
                workers.add(CompletableFuture.runAsync(
                        this::work, task -> threads.newThread(task).start()));
            }
            work();
        } finally {
            workers.forEach(CompletableFuture::join);
        }
        return switch (firstFailure.get()) {
            case null -> reusedBytes.get();
            case UnavailableException e -> throw e;
            case InterruptedException e -> throw e;
            case IOException e -> throw e;
            case Throwable other -> throw new IllegalStateException(other);
        };
    }

    private void work() {
        try {
            for (File file = remaining.poll(); file != null; file = remaining.poll()) {
                reusedBytes.addAndGet(remote.copy(file.name, file.content, file.target));
            }
        } catch (IOException | UnavailableException | InterruptedException | RuntimeException | Error e) {
            firstFailure.compareAndSet(null, e);
            remaining.clear();
            remote.cancel();
        }
    }
}
