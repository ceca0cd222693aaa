package io.metastore.embedded.testing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests the extension of metastore-server here, because only this module's unit tests can run concurrently. */
@io.metastore.testing.MetaStoreTest
@Execution(ExecutionMode.CONCURRENT)
class ServerExtensionConcurrencyTest {
    @RepeatedTest(10)
    void noOtherTestWipesTheKeys(Channel channel) {
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
        ByteString key = ByteString.copyFromUtf8("k");
        for (int version = 0; version < 20; version++) {
            assertThat(kv.put(PutRequest.newBuilder()
                                    .setKey(key)
                                    .setPrevKv(true)
                                    .build())
                            .getPrevKv()
                            .getVersion())
                    .isEqualTo(version);
        }
    }
}
