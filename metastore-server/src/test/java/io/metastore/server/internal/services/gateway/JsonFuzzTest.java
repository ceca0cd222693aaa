package io.metastore.server.internal.services.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.internal.services.grpc.wire.Allocations;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Every body must be rejected or survive a round trip, whether it arrives at once or byte by byte, in memory linear in its size. */
class JsonFuzzTest {

    private static final Message PROTOTYPE = TxnRequest.getDefaultInstance();
    private static final MessageShape SHAPE = new MessageShape.Shapes().of(PROTOTYPE.getDescriptorForType());

    /** Numbers take the most: a few objects for two bytes. They are garbage at once. */
    private static final int ALLOCATED_PER_BYTE = 400;

    private static final int ALLOCATED_BYTES = 64 << 10;

    static Stream<byte[]> seeds() {
        return Stream.of("""
                {"compare":[{"key":"YQ==","target":"MOD","result":1,"mod_revision":"7"}],"unknown":[1.5e3,null,{"\\u00e4":true}]}""", """
                {"success":[{"requestPut":{"key":"YQ","lease":-1e2,"prev_kv":true}},{"request_txn":{"failure":[{"request_range":{}}]}}]}""").map(text -> text.getBytes(UTF_8));
    }

    @Test
    void replaysSavedFuzzCorpus() throws IOException {
        for (String line : Files.readAllLines(Path.of("src/test/corpus/json.base64"))) {
            assertThatCode(() -> body(Base64.getDecoder().decode(line)))
                    .as(line)
                    .doesNotThrowAnyException();
        }
    }

    @MethodSource("seeds")
    @FuzzTest
    void body(byte[] body) throws IOException {
        assertThat(Allocations.of(() -> encode(body, body.length)))
                .isLessThan(ALLOCATED_BYTES + (long) ALLOCATED_PER_BYTE * body.length);
        Optional<Message> request = read(body, body.length);

        assertThat(read(body, 1)).isEqualTo(request);
        if (request.isPresent()) {
            ByteBuf written = Unpooled.buffer();
            new MessageWriter(written, false).write(request.get(), SHAPE);
            assertThat(read(ByteBufUtil.getBytes(written), written.readableBytes()))
                    .isEqualTo(request);
        }
    }

    /** Beside the body there may be a copy without escapes, a decoded value and the message. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"success":[{"requestPut":{"key":" | AAAA   | "}}]}
            {"success":[{"requestPut":{"key":" | AAAA\\n | "}}]}
            {"compare":[{"key":"               | €      | "}]}
            {"compare":[{"version":            | 9      | }]}
            {"compare":[{"version":"           | 9      | "}]}
            {"                                 | €\\t    | ":1}
            {"x":[                             | "€",   | 1],"compare":1}
            """)
    void largeBodyTakesAFewTimesItsSize(String start, String repeated, String end) {
        byte[] body = (start + repeated.repeat(200_000) + end).getBytes(UTF_8);

        assertThat(Allocations.of(() -> encode(body, body.length))).isLessThan(5L * body.length);
    }

    private static Optional<Message> read(byte[] body, int pieceBytes) throws IOException {
        Optional<byte[]> encoded = encode(body, pieceBytes);
        if (encoded.isEmpty()) {
            return Optional.empty();
        }
        CodedInputStream input = CodedInputStream.newInstance(encoded.get());
        input.setRecursionLimit(Request.MAX_MESSAGE_DEPTH);
        return Optional.of(TxnRequest.parseFrom(input));
    }

    private static Optional<byte[]> encode(byte[] body, int pieceBytes) {
        JsonValues values = new JsonValues();
        try {
            for (int at = 0; at < body.length; at += pieceBytes) {
                values.add(Unpooled.wrappedBuffer(body, at, pieceBytes));
                JsonValues.Value value = values.next(at + pieceBytes == body.length);
                if (value != null) {
                    return Optional.of(
                            MessageReader.read(value, SHAPE, Integer.MAX_VALUE).toArray());
                }
            }
            return Optional.empty();
        } catch (JsonException | MessageReader.TooDeepException refused) {
            return Optional.empty();
        }
    }
}
