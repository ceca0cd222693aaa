package io.metastore.server.internal.features.backup.s3;

import com.google.common.base.Strings;
import com.google.common.hash.HashCode;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.metastore.server.internal.features.backup.store.Activity;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import io.metastore.server.internal.features.backup.store.Upload;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumAlgorithm;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/** Writes an object with one request, or as a multipart upload if it is large. It holds one part in memory. */
final class S3Upload implements Upload {
    /** S3's minimum for every part but the last. */
    static final int MIN_PART_BYTES = 5 << 20;
    /** The slowest supported link sends this much per idle timeout. */
    static final int MIN_BYTES_PER_TIMEOUT = 160 << 10;
    /** Fewer than the 10,000 parts that S3 allows, because the expected size is approximate. */
    private static final int PLANNED_PARTS = 9_900;
    /** The smallest usual send buffer. A body that fits is written before the store can close the connection. */
    private static final int SOCKET_BUFFER_BYTES = 16 << 10;

    private final S3Storage storage;
    private final S3Location object;
    private final int partBytes;
    /** Directory buckets reject Content-MD5 and take a CRC, which many compatible stores reject in turn. */
    private final boolean directoryBucket;

    private final @Nullable String encryption;
    private final @Nullable String kmsKeyId;
    private final List<CompletedPart> parts = new ArrayList<>();
    private ByteString pending = ByteString.EMPTY;
    private long totalBytes;
    private int bytesPerTimeout = 100 * MIN_BYTES_PER_TIMEOUT;
    private @Nullable String uploadId;

    S3Upload(S3Storage storage, S3Location object, long expectedBytes) {
        this.storage = storage;
        this.object = object;
        partBytes = partBytes(expectedBytes);
        directoryBucket = object.bucket().endsWith("--x-s3") || object.bucket().endsWith("--xa-s3");
        encryption = Strings.emptyToNull(storage.config().encryption());
        kmsKeyId = Strings.emptyToNull(storage.config().kmsKeyId());
    }

    static int partBytes(long expectedBytes) {
        return Math.toIntExact(Math.max(MIN_PART_BYTES, expectedBytes / PLANNED_PARTS));
    }

    /** The limit for one attempt to send a body. Sockets have no write timeout. */
    static Duration timeout(Duration idleTimeout, int bytes, int bytesPerTimeout) {
        return idleTimeout.plus(idleTimeout.multipliedBy(bytes).dividedBy(bytesPerTimeout));
    }

    /** Expects a fast link at first, so that a silent connection is soon replaced, and a ten times slower one after each timeout. */
    private <T> T send(int bytes, Function<AwsRequestOverrideConfiguration, T> request) {
        while (true) {
            Duration limit = timeout(storage.idleTimeout(), bytes, bytesPerTimeout);
            try {
                return request.apply(AwsRequestOverrideConfiguration.builder()
                        .apiCallTimeout(limit)
                        .build());
            } catch (ApiCallTimeoutException late) {
                if (bytesPerTimeout <= MIN_BYTES_PER_TIMEOUT) {
                    throw late;
                }
                bytesPerTimeout /= 10;
            }
        }
    }

    @Override
    public void write(ByteBuffer bytes) throws IOException {
        totalBytes += bytes.remaining();
        while (bytes.hasRemaining()) {
            // Some stores require parts of equal size.
            if (pending.size() == partBytes) {
                uploadPart();
            }
            pending =
                    pending.concat(ByteString.copyFrom(bytes, Math.min(bytes.remaining(), partBytes - pending.size())));
        }
    }

    private void uploadPart() throws IOException {
        if (uploadId == null) {
            storage.abortAbandoned();
            uploadId = storage.call(
                            object,
                            s3 -> s3.createMultipartUpload(create -> create.bucket(object.bucket())
                                    .key(object.key())
                                    .checksumAlgorithm(directoryBucket ? ChecksumAlgorithm.CRC32 : null)
                                    .serverSideEncryption(encryption)
                                    .ssekmsKeyId(kmsKeyId)))
                    .uploadId();
        }
        int number = parts.size() + 1;
        UploadPartRequest.Builder part = UploadPartRequest.builder()
                .bucket(object.bucket())
                .key(object.key())
                .uploadId(uploadId)
                .partNumber(number)
                .checksumCRC32(crc32())
                .contentMD5(md5());
        String etag = storage.call(
                        object,
                        s3 -> send(
                                pending.size(),
                                limit -> s3.uploadPart(
                                        part.overrideConfiguration(limit).build(), body())))
                .eTag();
        parts.add(CompletedPart.builder()
                .partNumber(number)
                .eTag(etag)
                .checksumCRC32(crc32())
                .build());
        pending = ByteString.EMPTY;
    }

    @Override
    public void commit() throws IOException {
        commit(false);
    }

    @Override
    public void commitNew() throws IOException {
        commit(true);
    }

    private void commit(boolean isNew) throws IOException {
        if (uploadId == null && putWhole(isNew)) {
            return;
        }
        uploadPart();
        try {
            storage.create(
                    object,
                    isNew,
                    (s3, condition) -> send(
                            partBytes,
                            limit -> s3.completeMultipartUpload(complete -> complete.bucket(object.bucket())
                                    .key(object.key())
                                    .ifNoneMatch(condition)
                                    .overrideConfiguration(limit)
                                    .uploadId(uploadId)
                                    .multipartUpload(upload -> upload.parts(parts)))));
        } catch (StoreUnavailableException failure) {
            // An attempt whose response was lost may have completed the upload.
            if (!S3Storage.errorCode(failure.getCause()).equals("NoSuchUpload")
                    || !object.exists()
                    || object.size() != totalBytes) {
                throw failure;
            }
        }
        uploadId = null;
    }

    /**
     * Returns false if a large request got no response. A store may refuse a request and close the connection without
     * reading the body, and the failed write then hides the status. A multipart upload sends the condition in a small request.
     */
    private boolean putWhole(boolean isNew) throws IOException {
        try {
            storage.create(object, isNew, this::put);
            return true;
        } catch (StoreUnavailableException failure) {
            if (failure.getCause() instanceof NoResponseException) {
                return false;
            }
            throw failure;
        }
    }

    private PutObjectResponse put(S3Client s3, @Nullable String condition) {
        try {
            return send(
                    pending.size(),
                    limit -> s3.putObject(
                            put -> put.bucket(object.bucket())
                                    .key(object.key())
                                    .ifNoneMatch(condition)
                                    .overrideConfiguration(limit)
                                    .serverSideEncryption(encryption)
                                    .ssekmsKeyId(kmsKeyId)
                                    .checksumCRC32(crc32())
                                    .contentMD5(md5()),
                            body()));
        } catch (SdkClientException | UncheckedIOException failure) {
            throw pending.size() > SOCKET_BUFFER_BYTES ? new NoResponseException(failure) : failure;
        }
    }

    /** {@link S3Storage} does not retry a request that fails with this exception. */
    private static final class NoResponseException extends RuntimeException {
        private static final long serialVersionUID = 1;

        NoResponseException(RuntimeException cause) {
            super(cause);
        }
    }

    private RequestBody body() {
        return RequestBody.fromContentProvider(this::content, pending.size(), "application/octet-stream");
    }

    /** The client reads more of the body whenever the socket has accepted the previous bytes. */
    private InputStream content() {
        return new FilterInputStream(pending.newInput()) {
            @Override
            public int read(byte[] target, int from, int length) throws IOException {
                Activity.report();
                return super.read(target, from, length);
            }
        };
    }

    @SuppressWarnings("deprecation") // the protocol prescribes MD5
    private @Nullable String md5() {
        return directoryBucket ? null : base64(hash(Hashing.md5()).asBytes());
    }

    private @Nullable String crc32() {
        return directoryBucket ? base64(Ints.toByteArray(hash(Hashing.crc32()).asInt())) : null;
    }

    private HashCode hash(HashFunction function) {
        Hasher hasher = function.newHasher();
        pending.asReadOnlyByteBufferList().forEach(hasher::putBytes);
        return hasher.hash();
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    @Override
    public void close() {
        if (uploadId != null) {
            storage.abandon(object, uploadId);
            uploadId = null;
        }
    }
}
