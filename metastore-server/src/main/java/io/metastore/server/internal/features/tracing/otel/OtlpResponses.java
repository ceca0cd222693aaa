package io.metastore.server.internal.features.tracing.otel;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Interprets a collector's responses as the OTLP specification says. Fields are read by number, without generated classes. */
final class OtlpResponses {
    private OtlpResponses() {}

    /** Returns the minimum delay before the next attempt, or empty if the export must not be retried. */
    static Optional<Duration> retryDelay(StatusRuntimeException failure) {
        return switch (failure.getStatus().getCode()) {
            case CANCELLED, DEADLINE_EXCEEDED, ABORTED, OUT_OF_RANGE, UNAVAILABLE, DATA_LOSS ->
                Optional.of(throttle(failure).orElse(Duration.ZERO));
            case RESOURCE_EXHAUSTED -> throttle(failure); // without RetryInfo, the batch may be too large
            default -> Optional.empty();
        };
    }

    /** Reads {@code google.rpc.RetryInfo.retry_delay}. */
    private static Optional<Duration> throttle(StatusRuntimeException failure) {
        try {
            for (Any detail : StatusProto.fromStatusAndTrailers(failure.getStatus(), failure.getTrailers())
                    .getDetailsList()) {
                if (detail.getTypeUrl().endsWith("/google.rpc.RetryInfo")) {
                    UnknownFieldSet delay = message(UnknownFieldSet.parseFrom(detail.getValue()), 1);
                    return Optional.of(Duration.ofSeconds(number(delay, 1), number(delay, 2)));
                }
            }
            return Optional.empty();
        } catch (InvalidProtocolBufferException | IllegalArgumentException | ArithmeticException malformed) {
            return Optional.empty();
        }
    }

    /** Reads {@code ExportTraceServiceResponse.partial_success}. */
    static Collector.Rejection rejection(byte[] response) throws InvalidProtocolBufferException {
        UnknownFieldSet partial = message(UnknownFieldSet.parseFrom(response), 1);
        return new Collector.Rejection(number(partial, 1), bytes(partial, 2).toStringUtf8());
    }

    private static UnknownFieldSet message(UnknownFieldSet parent, int field) throws InvalidProtocolBufferException {
        return UnknownFieldSet.parseFrom(bytes(parent, field));
    }

    private static ByteString bytes(UnknownFieldSet message, int field) {
        List<ByteString> values = message.getField(field).getLengthDelimitedList();
        return values.isEmpty() ? ByteString.EMPTY : values.getLast();
    }

    private static long number(UnknownFieldSet message, int field) {
        List<Long> values = message.getField(field).getVarintList();
        return values.isEmpty() ? 0 : values.getLast();
    }
}
