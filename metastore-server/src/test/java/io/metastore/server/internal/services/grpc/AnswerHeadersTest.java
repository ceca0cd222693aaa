package io.metastore.server.internal.services.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.process.Requests;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class AnswerHeadersTest {
    @Test
    void responsesDoNotAdvertiseAcceptedEncodings(@TempDir Path directory) throws Exception {
        AtomicReference<Metadata> headers = new AtomicReference<>();
        AtomicReference<Metadata> trailers = new AtomicReference<>();
        try (EmbeddedMember member = EmbeddedMember.start(directory, StorageEngine.MEMORY)) {
            ManagedChannel channel = member.connect();
            try {
                KVGrpc.newBlockingStub(channel)
                        .withInterceptors(MetadataUtils.newCaptureMetadataInterceptor(headers, trailers))
                        .range(Requests.get("a"));
            } finally {
                channel.shutdownNow();
            }
        }

        assertThat(headers.get().keys()).contains("grpc-encoding").doesNotContain("grpc-accept-encoding");
    }
}
