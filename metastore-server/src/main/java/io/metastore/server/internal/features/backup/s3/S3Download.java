package io.metastore.server.internal.features.backup.s3;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.server.internal.features.backup.store.Activity;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** Reads an object, and resumes at the same offset of the same version after a broken connection. */
final class S3Download extends InputStream {
    private static final int MAX_ATTEMPTS_WITHOUT_PROGRESS = 10;
    private static final long PAUSE_MILLIS = 500;

    private final S3Location object;
    private final long end;
    private ResponseInputStream<GetObjectResponse> body;
    private long offset;

    S3Download(S3Location object, long offset) throws IOException {
        this.object = object;
        this.offset = offset;
        body = request(null);
        Long length = body.response().contentLength();
        end = length == null ? object.size() : offset + length;
    }

    private ResponseInputStream<GetObjectResponse> request(@Nullable String etag) throws IOException {
        return object.read(s3 -> s3.getObject(get -> get.bucket(object.bucket())
                .key(object.key())
                .range(offset == 0 ? null : "bytes=" + offset + "-")
                .ifMatch(etag)));
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int from, int length) throws IOException {
        for (int attempt = 0; offset < end; attempt++) {
            try {
                int count = body.read(target, from, length);
                if (count < 0) {
                    throw new EOFException("the response ended early");
                }
                offset += count;
                Activity.report();
                return count;
            } catch (IOException | RuntimeException broken) {
                body.abort();
                if (attempt == MAX_ATTEMPTS_WITHOUT_PROGRESS) {
                    throw new StoreUnavailableException(object + ": " + broken.getMessage(), broken);
                }
                Uninterruptibles.sleepUninterruptibly(attempt * PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                body = request(body.response().eTag());
            }
        }
        return length == 0 ? 0 : -1;
    }

    @Override
    public void close() throws IOException {
        if (offset < end) {
            body.abort();
        }
        body.close();
    }
}
