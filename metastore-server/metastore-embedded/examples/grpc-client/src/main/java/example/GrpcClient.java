package example;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import java.time.Duration;

/** Writes a key to the member at the given host and port, and reads it back. */
public final class GrpcClient {
    private GrpcClient() {}

    public static void main(String[] args) {
        System.out.println(greet(args.length > 0 ? args[0] : "localhost:2379"));
    }

    static String greet(String endpoint) {
        ManagedChannel channel = Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create())
                .build();
        try {
            var kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(Duration.ofSeconds(30));
            var key = ByteString.copyFromUtf8("greeting");
            var value = ByteString.copyFromUtf8("hello");
            kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
            var found = kv.range(RangeRequest.newBuilder().setKey(key).build());
            return found.getKvs(0).getValue().toStringUtf8();
        } finally {
            channel.shutdown();
        }
    }
}
