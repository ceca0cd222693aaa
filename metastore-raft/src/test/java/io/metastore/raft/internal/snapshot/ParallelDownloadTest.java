package io.metastore.raft.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.rpc.impl.core.DefaultRaftClientService;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ParallelDownloadTest {
    private static final int CHUNK = 150_000;
    private static final int THREADS = 3;
    private static final int LAST_OFFSET = 8 * CHUNK;

    @TempDir
    Path dir;

    private final Map<String, byte[]> served = new HashMap<>();
    private final Map<String, SnapshotManifest.Content> contents = new HashMap<>();
    private final Map<String, Path> targets = new HashMap<>();
    private RemoteSnapshot remote;

    @BeforeEach
    void createFiles() throws IOException {
        for (int i = 1; i <= 5; i++) {
            byte[] bytes = new byte[LAST_OFFSET + i];
            new Random(i).nextBytes(bytes);
            String name = i + ".sst";
            served.put(name, bytes);
            contents.put(name, SnapshotManifest.Content.of(Files.write(dir.resolve("original"), bytes)));
            targets.put(name, dir.resolve(name));
        }
    }

    @Test
    void cancellationEndsAllRequestsInFlightAndEachFileResumes() throws Exception {
        AtomicInteger waiting = new AtomicInteger();
        assertThatThrownBy(() -> download(request -> {
                    boolean last = request.getOffset() == LAST_OFFSET;
                    if (last && waiting.incrementAndGet() == THREADS) {
                        remote.cancel();
                    }
                    return !last;
                }))
                .isExactlyInstanceOf(RemoteSnapshot.UnavailableException.class);

        assertThat(download(request -> true)).isEqualTo(THREADS * LAST_OFFSET);
        served.forEach((name, bytes) -> assertThat(targets.get(name)).hasBinaryContent(bytes));
    }

    @Test
    void aCorruptFileIsReportedWhileAnotherAwaitsAResponse() {
        served.get("1.sst")[CHUNK] ^= 1;

        assertThatThrownBy(() -> download(ParallelDownloadTest::allButOne))
                .isInstanceOf(RemoteSnapshot.DamagedException.class)
                .hasMessageContaining("1.sst");
    }

    @Test
    void aLocalErrorIsReportedWhileAnotherFileAwaitsAResponse() {
        targets.put("1.sst", dir.resolve("missing/1.sst"));

        assertThatThrownBy(() -> download(ParallelDownloadTest::allButOne)).isInstanceOf(IOException.class);
    }

    private static boolean allButOne(GetFileRequest request) {
        return !request.getFilename().equals("5.sst") || request.getOffset() < LAST_OFFSET;
    }

    private long download(Predicate<GetFileRequest> responds) throws Exception {
        var leader = new DefaultRaftClientService(null) {
            @Override
            public Future<Message> getFile(
                    Endpoint endpoint, GetFileRequest request, int timeout, RpcResponseClosure<GetFileResponse> done) {
                if (responds.test(request)) {
                    byte[] file = served.get(request.getFilename());
                    int offset = (int) request.getOffset();
                    done.setResponse(GetFileResponse.newBuilder()
                            .setData(ByteString.copyFrom(file, offset, Math.min(CHUNK, file.length - offset)))
                            .setEof(offset + CHUNK >= file.length)
                            .build());
                    done.run(Status.OK());
                }
                return null;
            }
        };
        remote = new RemoteSnapshot("remote://leader:1/1", leader, CHUNK, THREADS, () -> 0);
        return new ParallelDownload(remote, new SnapshotManifest(1, 1, contents), targets).run(Thread::new);
    }
}
