package io.metastore.server.internal.features.tracing.otel;

import io.metastore.server.config.Monitoring;
import io.metastore.server.internal.services.grpc.interceptor.CallTracer;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SdkTracerProviderBuilder;
import io.opentelemetry.sdk.trace.SpanLimits;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sets up the SDK with etcd's resource and sampler (etcd: server/embed/config_tracing.go). It registers nothing globally. */
public final class OtlpTracing {
    private static final Logger LOG = LoggerFactory.getLogger(OtlpTracing.class);

    private OtlpTracing() {}

    /**
     * Starts the export without waiting for the collector.
     *
     * @throws IllegalArgumentException if the collector's address is malformed, or a TLS file is unusable
     */
    public static CallTracer start(Monitoring.Tracing settings, ThreadFactory threads) {
        OtelEnvironment environment = new OtelEnvironment(System.getenv());
        SdkTracerProviderBuilder builder = SdkTracerProvider.builder()
                .setResource(resource(settings, environment))
                .setSpanLimits(limits(environment))
                .setSampler(Sampler.parentBased(Sampler.traceIdRatioBased(settings.samplesPerMillion() / 1e6)));
        CollectorSettings collector = CollectorSettings.from(environment);
        SpanExport.Settings batches = SpanExport.Settings.from(environment);
        if (!environment.unread().isEmpty()) {
            LOG.warn("tracing ignores these environment variables names={}", String.join(",", environment.unread()));
        }
        SpanExport export = new SpanExport(new OtlpCollector(settings.address(), collector, threads));
        SpanProcessor queue = export.start(batches);
        try {
            CallSpans spans = new CallSpans(builder.addSpanProcessor(queue).build(), () -> export.stop(queue));
            LOG.info(
                    "distributed tracing setup enabled address={} service-name={} sampling-rate={} tls={}",
                    settings.address(),
                    settings.serviceName(),
                    settings.samplesPerMillion(),
                    collector.tls() != null);
            return spans;
        } catch (RuntimeException | LinkageError failure) {
            export.stop(queue);
            throw failure;
        }
    }

    /** As in etcd, the flags override the environment. */
    private static Resource resource(Monitoring.Tracing settings, OtelEnvironment environment) {
        AttributesBuilder service = Attributes.builder();
        environment.forEachPair("OTEL_RESOURCE_ATTRIBUTES", service::put);
        service.put("service.name", settings.serviceName());
        if (!settings.instanceId().isEmpty()) {
            service.put("service.instance.id", settings.instanceId());
        }
        return Resource.create(service.build());
    }

    /** The spans have no events or links, so only the limits on attributes matter. */
    private static SpanLimits limits(OtelEnvironment environment) {
        SpanLimits defaults = SpanLimits.getDefault();
        return defaults.toBuilder()
                .setMaxNumberOfAttributes(
                        limit(environment, "ATTRIBUTE_COUNT_LIMIT", defaults.getMaxNumberOfAttributes()))
                .setMaxAttributeValueLength(
                        limit(environment, "ATTRIBUTE_VALUE_LENGTH_LIMIT", defaults.getMaxAttributeValueLength()))
                .build();
    }

    /** A negative limit means none. */
    private static int limit(OtelEnvironment environment, String setting, int fallback) {
        String name = environment.either("OTEL_SPAN_" + setting, "OTEL_" + setting);
        int limit = environment.number(name, -1, fallback);
        return limit < 0 ? Integer.MAX_VALUE : limit;
    }
}
