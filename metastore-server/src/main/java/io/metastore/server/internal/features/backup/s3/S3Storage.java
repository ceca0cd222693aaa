package io.metastore.server.internal.features.backup.s3;

import com.google.common.base.Strings;
import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.server.config.S3Config;
import io.metastore.server.internal.features.backup.store.Activity;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.s3.S3Client;

/** Sends the requests to one bucket, retries them during an outage, and translates the SDK's exceptions. Thread-safe. */
public final class S3Storage implements BackupStorage {
    private static final Logger LOG = LoggerFactory.getLogger(S3Storage.class);
    private static final Duration MIN_PAUSE = Duration.ofMillis(250);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(4);

    /** These say nothing about what the store allows. */
    private static final Set<String> TRANSIENT_CODES = Set.of(
            "BadDigest",
            "ConditionalRequestConflict",
            "ExpiredToken",
            "IncompleteBody",
            "OperationAborted",
            "RequestTimeTooSkewed",
            "RequestTimeout",
            "TokenRefreshRequired",
            "XAmzContentSHA256Mismatch");

    private final S3Config config;
    private final Duration retryTime;
    private final Duration idleTimeout;
    private final Map<String, String> environment;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Map<String, S3Location> abandoned = new ConcurrentHashMap<>();
    private volatile @Nullable S3Client client;
    private volatile boolean hasResponded;
    private volatile boolean requiresCondition;
    private volatile boolean rejectsCondition;
    private @Nullable S3Settings settings;
    private String reloadError = "";

    public S3Storage(S3Config config, Duration retryTime) {
        this(config, retryTime, HttpTransport.IDLE_TIMEOUT, System.getenv());
    }

    S3Storage(S3Config config, Duration retryTime, Duration idleTimeout, Map<String, String> environment) {
        this.idleTimeout = idleTimeout;
        this.environment = environment;
        this.config = config;
        this.retryTime = retryTime;
    }

    @Override
    public Location root() {
        return new S3Location(this, config.key());
    }

    Duration idleTimeout() {
        return idleTimeout;
    }

    S3Config config() {
        return config;
    }

    /**
     * Sends a request, and retries for long enough to outlast a restart of the store. The SDK's own retries last about
     * a second.
     */
    <T> T call(Location target, Function<S3Client, T> request) throws IOException {
        long failedNanos = 0;
        Backoff backoff = new Backoff(MIN_PAUSE, MAX_PAUSE);
        while (true) {
            try {
                return callOnce(target, request);
            } catch (StoreUnavailableException failure) {
                if (backoff.isReset()) {
                    failedNanos = System.nanoTime(); // a slow transfer before the outage does not count
                }
                if (!hasResponded || !isTransient(failure) || System.nanoTime() - failedNanos >= retryTime.toNanos()) {
                    throw failure;
                }
                if (backoff.isReset()) {
                    LOG.warn("S3 request failed, retrying error={}", failure.getMessage());
                }
                if (Uninterruptibles.awaitUninterruptibly(closed, backoff.next())) {
                    throw failure;
                }
            }
        }
    }

    /**
     * Sends a request that creates an object, given its {@code If-None-Match} header. A new object gets that header unless
     * the store rejects it. The others get it only after a refusal, because an AWS bucket policy can require it.
     */
    void create(Location target, boolean isNew, BiFunction<S3Client, @Nullable String, ?> request) throws IOException {
        if (!isNew || rejectsCondition) {
            createOrReplace(target, request);
            return;
        }
        // A single 400 may have another cause, such as a proxy that received a broken request.
        for (int attempt = 0; attempt < 2; attempt++) {
            if (createIfAbsent(target, request)) {
                return;
            }
        }
        createOrReplace(target, request);
        rejectsCondition = true;
    }

    /** Returns false if the store may have rejected the condition itself. */
    private boolean createIfAbsent(Location target, BiFunction<S3Client, @Nullable String, ?> request)
            throws IOException {
        try {
            call(target, s3 -> request.apply(s3, "*"));
            return true;
        } catch (StoreUnavailableException failure) {
            if (!(failure.getCause() instanceof AwsServiceException refusal)
                    || isTransient(refusal)
                    || !Set.of(400, 501).contains(refusal.statusCode())) {
                throw failure;
            }
            return false;
        }
    }

    private void createOrReplace(Location target, BiFunction<S3Client, @Nullable String, ?> request)
            throws IOException {
        boolean conditional = requiresCondition;
        try {
            call(target, s3 -> request.apply(s3, conditional ? "*" : null));
        } catch (StoreUnavailableException failure) {
            if (conditional || !errorCode(failure.getCause()).equals("AccessDenied")) {
                throw failure;
            }
            try {
                call(target, s3 -> request.apply(s3, "*"));
                requiresCondition = true;
            } catch (StoreUnavailableException again) {
                failure.addSuppressed(again);
                throw failure;
            }
        }
    }

    <T> T callOnce(Location target, Function<S3Client, T> request) throws IOException {
        // The SDK finds its STS and HTTP modules through the context class loader.
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        thread.setContextClassLoader(S3Storage.class.getClassLoader());
        try {
            T response = request.apply(client());
            hasResponded = true;
            Activity.report();
            return response;
        } catch (RuntimeException failure) {
            String code = errorCode(failure);
            if (code.equals("NoSuchKey")) {
                Activity.report();
                throw new NoSuchFileException(target.toString());
            }
            throw new StoreUnavailableException(
                    target + ": " + (code.isEmpty() ? "" : code + ": ") + failure.getMessage(),
                    failure,
                    failure instanceof AwsServiceException refusal
                            && Set.of(400, 403, 405, 409, 412).contains(refusal.statusCode())
                            && !isTransient(refusal));
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    /** Aborts a multipart upload, because its parts are billed until then. */
    void abandon(S3Location object, String uploadId) {
        abandoned.put(uploadId, object);
        abortAbandoned();
    }

    /** The outage that ended an upload usually prevents its abort too, so the next upload calls this again. */
    void abortAbandoned() {
        for (Map.Entry<String, S3Location> upload : Map.copyOf(abandoned).entrySet()) {
            try {
                upload.getValue().abort(upload.getKey());
            } catch (IOException failure) {
                LOG.warn("cannot abort an incomplete upload error={}", failure.getMessage());
                if (failure instanceof StoreUnavailableException outage && isTransient(outage)) {
                    return;
                }
            }
            abandoned.remove(upload.getKey());
        }
    }

    /** Created by the first request, because finding the region can block, and again whenever one of its files changes. */
    private synchronized S3Client client() throws IOException {
        try {
            S3Settings current = S3Settings.read(config, environment);
            if (!current.equals(settings)) {
                current.requireEndpoints(settings);
                // The previous client may be in use. It owns no threads, and the garbage collector closes its sockets.
                client = S3Clients.create(current, idleTimeout);
                settings = current;
            }
            reloadError = "";
        } catch (IOException | RuntimeException unusable) {
            if (client == null) {
                throw new StoreUnavailableException(
                        "cannot load the S3 CA file or AWS settings: " + unusable, unusable);
            }
            if (!reloadError.equals(unusable.toString())) {
                reloadError = unusable.toString();
                LOG.warn("cannot reload the S3 settings, keeping the previous ones error={}", reloadError);
            }
        }
        S3Client open = Objects.requireNonNull(client);
        if (closed.getCount() == 0) {
            open.close();
            throw new IllegalStateException("the client is closed");
        }
        return open;
    }

    static String errorCode(@Nullable Throwable failure) {
        return failure instanceof AwsServiceException refusal && refusal.awsErrorDetails() != null
                ? Strings.nullToEmpty(refusal.awsErrorDetails().errorCode())
                : "";
    }

    private static boolean isTransient(AwsServiceException refusal) {
        return Set.of(408, 500, 502, 503, 504).contains(refusal.statusCode())
                // S3 can fail a request after it has sent the status.
                || (refusal.statusCode() == 200
                        && Set.of("InternalError", "ServiceUnavailable").contains(errorCode(refusal)))
                || refusal.isThrottlingException()
                || TRANSIENT_CODES.contains(errorCode(refusal));
    }

    private static boolean isTransient(StoreUnavailableException failure) {
        if (failure.getCause() instanceof AwsServiceException refusal) {
            return isTransient(refusal);
        }
        return failure.getCause() instanceof SdkClientException || failure.getCause() instanceof UncheckedIOException;
    }

    @Override
    public void close() {
        closed.countDown();
        S3Client open = client;
        if (open != null) {
            open.close();
        }
    }
}
