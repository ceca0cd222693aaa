package io.metastore.bench.client.own;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.http2.ByteSink;
import io.metastore.bench.load.Values;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Protobuf must parse the hand-encoded requests as intended. */
class RequestEncoderTest {
    private static final byte[] A = {'a'};
    private static final byte[] B = {'b'};

    private static byte[] encode(Request request) {
        ByteSink out = new ByteSink(1);
        RequestEncoder.encode(request, out);
        return out.toByteArray();
    }

    static Stream<Arguments> requests() {
        String branches = " success{request_put{key:'a' value:'b'}} failure{request_range{key:'a'}}";
        return Stream.of(
                Arguments.of(new Request.Put(A, B, 7), PutRequest.class, "key:'a' value:'b' lease:7"),
                Arguments.of(Request.get(A), RangeRequest.class, "key:'a'"),
                Arguments.of(
                        Request.prefix(A).withLimit(500).withKeysOnly(),
                        RangeRequest.class,
                        "key:'a' range_end:'b' limit:500 keys_only:true"),
                Arguments.of(new Request.Delete(A, B), DeleteRangeRequest.class, "key:'a' range_end:'b'"),
                Arguments.of(Request.createIfAbsent(A, B), TxnRequest.class, "compare{key:'a' version:0}" + branches),
                Arguments.of(
                        new Request.Txn(List.of(new Request.Compare(A, 2)), List.of(Request.delete(A)), List.of()),
                        TxnRequest.class,
                        "compare{key:'a' version:2} success{request_delete_range{key:'a'}}"),
                Arguments.of(new Request.Compact(4001, false), CompactionRequest.class, "revision:4001"),
                Arguments.of(new Request.Compact(1, true), CompactionRequest.class, "revision:1 physical:true"),
                Arguments.of(new Request.Grant(5, 600), LeaseGrantRequest.class, "ID:5 TTL:600"),
                Arguments.of(new Request.Revoke(-1), LeaseRevokeRequest.class, "ID:-1"),
                Arguments.of(new Request.KeepAlive(5), LeaseKeepAliveRequest.class, "ID:5"));
    }

    @ParameterizedTest(name = "{2}")
    @MethodSource("requests")
    void encodes(Request request, Class<? extends Message> type, String text) throws IOException {
        Message expected = TextFormat.parse(text, type);
        Message parsed = expected.getParserForType().parseFrom(encode(request));
        assertThat(parsed).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 121, 122, 123, 128, 20_000})
    void nestsMessagesOfAnyLength(int valueBytes) throws IOException {
        byte[] value = new Values(valueBytes).of(1, 1);
        TxnRequest txn =
                TxnRequest.parseFrom(encode(Request.batch(List.of(Request.put(A, value), Request.put(B, value)))));
        assertThat(txn.getSuccessList())
                .map(put -> put.getRequestPut().getValue().toByteArray())
                .containsExactly(value, value);
    }
}
