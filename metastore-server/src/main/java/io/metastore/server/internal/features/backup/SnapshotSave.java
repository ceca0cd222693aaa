package io.metastore.server.internal.features.backup;

import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CommandClient;
import io.metastore.internal.remote.SnapshotDownload;
import io.metastore.server.config.ConnectionOptions;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;

/** {@code metastore snapshot save}: downloads a snapshot of a running MetaStore or etcd member, and shows the progress. */
final class SnapshotSave {
    /** A member may scan its whole store before the first chunk. The client's probes detect a dead member much sooner. */
    private static final Duration MAX_SILENCE = Duration.ofHours(1);

    private final ConnectionOptions connection;
    private final Progress progress;
    private String version = "";
    private long savedBytes;
    private boolean confirmed;

    SnapshotSave(ConnectionOptions connection, Progress progress) {
        this.connection = connection;
        this.progress = progress;
    }

    /**
     * Replaces any existing file. An incomplete download leaves nothing behind.
     *
     * @return the storage version of the database; empty for etcd before 3.6
     */
    String to(Path file) throws IOException {
        Path directory = file.resolveSibling(".");
        if (!Files.isDirectory(directory)) {
            throw new IOException("the directory of " + file + " does not exist");
        }
        try (CommandClient client = connection.connect()) {
            deleteKilledDownloads(directory, file);
            confirmed = SnapshotDownload.save(client.invoker(), file, MAX_SILENCE, this::onChunk);
            return version;
        } catch (CallException failure) {
            throw new IOException(failure.getMessage(), failure);
        } catch (AccessDeniedException denied) {
            throw new IOException(denied.getFile() + ": permission denied", denied);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupted);
        } finally {
            progress.end();
        }
    }

    /** Whether the member saw no reason to doubt that the saved file has all acknowledged writes. */
    boolean isConfirmed() {
        return confirmed;
    }

    private static void deleteKilledDownloads(Path directory, Path file) throws IOException {
        if (!Files.isReadable(directory)) {
            return;
        }
        String partial = Pattern.quote(String.valueOf(file.getFileName())) + "(\\.\\d+)?"
                + Pattern.quote(SnapshotDownload.PARTIAL_SUFFIX);
        try (DirectoryStream<Path> left = Files.newDirectoryStream(
                directory, entry -> String.valueOf(entry.getFileName()).matches(partial))) {
            for (Path entry : left) {
                Files.deleteIfExists(entry);
            }
        }
    }

    private void onChunk(SnapshotResponse chunk) {
        if (savedBytes == 0) {
            version = chunk.getVersion();
            progress.begin("saving", chunk.getRemainingBytes() + chunk.getBlob().size());
        }
        savedBytes += chunk.getBlob().size();
        progress.at(savedBytes);
    }
}
