package io.metastore.server.internal.features.backup.s3;

import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import io.metastore.server.internal.features.backup.store.Upload;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;

/** An object, or the prefix that ends with its key and a slash. */
final class S3Location implements Location {
    private static final Logger LOG = LoggerFactory.getLogger(S3Location.class);
    private static final long UNKNOWN = -1;

    private final S3Storage storage;
    private final String key;
    private final long listedSize;

    S3Location(S3Storage storage, String key) {
        this(storage, key, UNKNOWN);
    }

    private S3Location(S3Storage storage, String key, long listedSize) {
        this.storage = storage;
        this.key = key;
        this.listedSize = listedSize;
    }

    String bucket() {
        return storage.config().bucket();
    }

    String key() {
        return key;
    }

    private String prefix() {
        return key.isEmpty() ? "" : key + "/";
    }

    @Override
    public String name() {
        return key.substring(key.lastIndexOf('/') + 1);
    }

    @Override
    public Location parent() {
        return new S3Location(storage, key.substring(0, Math.max(0, key.lastIndexOf('/'))));
    }

    @Override
    public Location resolve(String name) {
        return new S3Location(storage, prefix() + name);
    }

    @Override
    public Optional<Path> localPath() {
        return Optional.empty();
    }

    @Override
    public Listing list() throws IOException {
        // Directory buckets do not sort their listings.
        Set<Location> files = new TreeSet<>(Comparator.comparing(Location::name));
        Set<Location> directories = new TreeSet<>(Comparator.comparing(Location::name));
        for (ListObjectsV2Response page : S3Pages.list(storage, this, prefix())) {
            page.contents().stream()
                    .filter(object -> !object.key().endsWith("/")) // a folder that a console created
                    .forEach(object -> files.add(new S3Location(storage, object.key(), object.size())));
            page.commonPrefixes()
                    .forEach(child -> directories.add(
                            new S3Location(storage, child.prefix().replaceFirst("/$", ""))));
        }
        return new Listing(List.copyOf(files), List.copyOf(directories));
    }

    /** Sends a GET or HEAD. If a policy limits listings to a prefix, a store may report a missing object with 403. */
    <T> T read(Function<S3Client, T> request) throws IOException {
        try {
            return storage.call(this, request);
        } catch (StoreUnavailableException failure) {
            if (!(failure.getCause() instanceof AwsServiceException refusal) || refusal.statusCode() != 403) {
                throw failure;
            }
            if (!isListed(failure)) {
                throw new NoSuchFileException(toString());
            }
            return storage.call(this, request); // the object may be newer than the 403
        }
    }

    private boolean isListed(StoreUnavailableException refusal) throws IOException {
        try {
            return S3Pages.list(storage, this, key).stream()
                    .flatMap(page -> page.contents().stream())
                    .anyMatch(object -> object.key().equals(key));
        } catch (StoreUnavailableException failure) {
            throw StoreUnavailableException.isRefusal(failure) ? refusal : failure;
        }
    }

    /** Uses GET, because the response to a failed HEAD has no error code. */
    @Override
    public boolean exists() throws IOException {
        try {
            read(s3 -> s3.getObjectAsBytes(get -> get.bucket(bucket()).key(key).range("bytes=0-0")));
            return true;
        } catch (NoSuchFileException missing) {
            return false;
        } catch (StoreUnavailableException failure) {
            if (S3Storage.errorCode(failure.getCause()).equals("InvalidRange")) {
                return true; // an empty object
            }
            throw failure;
        }
    }

    @Override
    public long size() throws IOException {
        return listedSize != UNKNOWN
                ? listedSize
                : read(s3 -> s3.headObject(head -> head.bucket(bucket()).key(key)))
                        .contentLength();
    }

    @Override
    public InputStream open(long offset) throws IOException {
        return new S3Download(this, offset);
    }

    @Override
    public Upload create(long expectedBytes) {
        return new S3Upload(storage, this, expectedBytes);
    }

    /** A batch delete would need a checksum on which AWS's SDK and compatible stores disagree. */
    @Override
    public void delete() throws IOException {
        try {
            storage.call(
                    this,
                    s3 -> s3.deleteObject(delete -> delete.bucket(bucket()).key(key)));
        } catch (NoSuchFileException missing) {
            // Only some compatible stores report this.
        }
    }

    /** Aborts one page of incomplete multipart uploads. The backup also works without the permissions to do so. */
    @Override
    public void deleteIncomplete() {
        try {
            List<MultipartUpload> uploads = storage.callOnce(
                            this,
                            s3 -> s3.listMultipartUploads(
                                    list -> list.bucket(bucket()).prefix(prefix())))
                    .uploads();
            for (MultipartUpload upload : uploads) {
                new S3Location(storage, upload.key()).abort(upload.uploadId());
            }
        } catch (IOException failure) {
            LOG.warn("cannot abort incomplete uploads error={}", failure.getMessage());
        }
    }

    void abort(String uploadId) throws IOException {
        storage.callOnce(
                this,
                s3 -> s3.abortMultipartUpload(
                        abort -> abort.bucket(bucket()).key(key).uploadId(uploadId)));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof S3Location that && key.equals(that.key) && bucket().equals(that.bucket());
    }

    @Override
    public int hashCode() {
        return key.hashCode();
    }

    @Override
    public String toString() {
        return "s3://" + bucket() + "/" + key;
    }
}
