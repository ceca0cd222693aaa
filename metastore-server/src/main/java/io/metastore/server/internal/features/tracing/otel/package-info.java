/**
 * Tracing with OpenTelemetry. Only this package calls that library, and it is loaded by name.
 *
 * <p>Start at {@code CallSpans}, which needs only the API. {@code OtlpTracing} adds the SDK and the export to a collector.
 *
 * <p>The SDK's autoconfiguration is not used. It does not read {@code OTEL_EXPORTER_OTLP_INSECURE}, turns a plus in a
 * header into a space, and fails on an invalid value where etcd ignores it. An application that embeds a member would
 * also need six more jars.
 */
@NullMarked
package io.metastore.server.internal.features.tracing.otel;

import org.jspecify.annotations.NullMarked;
