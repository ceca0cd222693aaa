package io.metastore.server.internal.services.grpc.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchGrpc;
import java.io.ByteArrayInputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.MethodSource;

/** No request of any method may allocate much more than its bytes and the objects that it is charged for. */
class RequestFuzzTest {
    private static final List<Message> REQUESTS = Stream.of(
                    KVGrpc.getServiceDescriptor(),
                    WatchGrpc.getServiceDescriptor(),
                    LeaseGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    MaintenanceGrpc.getServiceDescriptor(),
                    AuthGrpc.getServiceDescriptor(),
                    LockGrpc.getServiceDescriptor(),
                    ElectionGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .map(method -> (Message)
                    ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype())
            .toList();

    /** Covers an error with its stack trace. */
    private static final int FIXED_BYTES = 64 << 10;

    /** A field that occurs again replaces its earlier value, which is garbage at once. */
    private static final int GARBAGE_PER_BYTE = 48;

    /** Each message has a builder while it is parsed. */
    private static final int BUILDERS = 4;

    static Stream<byte[]> seeds() {
        return Stream.of(
                repeat("0a00"), // compares, or URLs
                repeat("12050a030a016b"), // reads
                repeat("120a22081206220412022200"), // nested transactions
                repeat("0a022800"), // filters
                field(1, field(5, new byte[100_000])),
                unknownFields(),
                repeat("9b06"), // unknown groups, each inside the one before
                HexFormat.of().parseHex("12ffffffff07"));
    }

    @MethodSource("seeds")
    @FuzzTest
    void request(byte[] encoded) {
        for (Message prototype : REQUESTS) {
            var marshaller = Request.marshaller(MethodType.UNARY, prototype);
            Request<Message> request = marshaller.parse(new ByteArrayInputStream(encoded));
            long allowed = FIXED_BYTES + (long) GARBAGE_PER_BYTE * encoded.length;

            assertThat(Allocations.of(() -> marshaller.parse(new ByteArrayInputStream(encoded))))
                    .as("%s before its reservation", prototype.getClass())
                    .isLessThan(request.unparsed() == null ? allowed : FIXED_BYTES + encoded.length);
            assertThat(Allocations.of(request::parsed))
                    .as("%s after its reservation", prototype.getClass())
                    .isLessThan(allowed + BUILDERS * request.heapBytes());
            assertThat(request.parsed().message() == null)
                    .isEqualTo(request.parsed().refusal() != null);
        }
    }

    @Test
    void unknownFieldsTakeNoMemory() {
        byte[] encoded = unknownFields();
        for (Message prototype : REQUESTS) {
            assertThat(Allocations.of(() ->
                            assertThat(parse(prototype, encoded).message()).isEqualTo(prototype)))
                    .isLessThan(FIXED_BYTES + encoded.length);
        }
    }

    @Test
    void operationsAreChargedMostOfWhatTheyAllocate() {
        for (String operation : List.of("0a00", "12050a030a016b", "120512030a016b", "120a22081206220412022200")) {
            Request<Message> request = parse(TxnRequest.getDefaultInstance(), repeat(operation));

            assertThat(request.message()).isNull();
            assertThat(Allocations.of(request::parsed))
                    .as(operation)
                    .isBetween(request.heapBytes() / 2, BUILDERS * request.heapBytes());
        }
    }

    @Test
    void everyRequestWithAListIsMeasured() {
        for (Message prototype : REQUESTS) {
            assertThat(RequestShape.of(prototype) != null)
                    .as("%s", prototype.getClass())
                    .isEqualTo(hasList(prototype.getDescriptorForType()));
        }
    }

    @Test
    void smallRequestsAreParsedAtOnce() {
        byte[] read = field(1, new byte[100_000]);

        assertThat(parse(RangeRequest.getDefaultInstance(), read).message()).isNotNull();
        assertThat(parse(TxnRequest.getDefaultInstance(), field(2, field(1, read)))
                        .message())
                .isNotNull();
    }

    @Test
    void nestingIsLimitedBeforeAnythingIsBuilt() {
        byte[] nested = {};
        for (int depth = 0; depth < 150; depth++) {
            nested = field(2, field(4, nested));
        }

        assertThat(parse(TxnRequest.getDefaultInstance(), nested).parsed().message())
                .isNotNull();
        assertThat(parse(TxnRequest.getDefaultInstance(), field(2, field(4, nested)))
                        .why()
                        .getDescription())
                .isEqualTo(EtcdError.TOO_MANY_OPS.text());
    }

    private static boolean hasList(Descriptor type) {
        return type.getFields().stream()
                .anyMatch(field -> field.isRepeated()
                        || (field.getType() == FieldDescriptor.Type.MESSAGE && hasList(field.getMessageType())));
    }

    private static Request<Message> parse(Message prototype, byte[] encoded) {
        return Request.marshaller(MethodType.UNARY, prototype).parse(new ByteArrayInputStream(encoded));
    }

    private static byte[] repeat(String hex) {
        return HexFormat.of().parseHex(hex.repeat(5_000));
    }

    private static byte[] field(int number, byte[] content) {
        var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.copyFrom(content));
        return UnknownFieldSet.newBuilder()
                .addField(number, field.build())
                .build()
                .toByteArray();
    }

    private static byte[] unknownFields() {
        UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();
        for (int number = 1_000; number < 6_000; number++) {
            fields.mergeVarintField(number, 0);
        }
        return fields.build().toByteArray();
    }
}
