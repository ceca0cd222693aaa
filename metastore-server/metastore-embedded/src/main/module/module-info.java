/** The descriptor of the shaded jar. It names relocated classes, so the build adds it after the relocation. */
module metastore.embedded {
    requires java.logging;
    requires java.management;
    requires java.naming;
    requires jdk.management;
    requires jdk.naming.dns; // loaded by name, for SRV records and reverse lookups
    requires jdk.net; // for the HTTP client of the AWS SDK, whose automatic module cannot require it
    requires jdk.unsupported;
    requires org.slf4j;

    // Gson and Netty use these if they are present.
    requires static java.sql;
    requires static jdk.jfr;

    // Optional libraries. A module that reads one automatic module reads them all, such as the rest of an SDK.
    requires static io.opentelemetry.api;
    requires static micrometer.core;
    requires static org.jspecify;
    requires static rocksdbjni;
    requires static software.amazon.awssdk.services.s3;

    exports io.metastore.embedded;
    exports io.metastore.embedded.client;
    exports io.metastore.embedded.metrics;
    exports io.metastore.embedded.recipes;
    exports io.metastore.embedded.testing;

    exports io.metastore.embedded.internal to metastore.spring;
    exports io.metastore.embedded.internal.setup to metastore.spring;
    exports io.metastore.embedded.internal.work to metastore.spring;

    // JUnit constructs the extension by reflection. A requirement of JUnit would make Surefire move it to the module path,
    // where an application's tests cannot read it.
    opens io.metastore.embedded.testing;

    uses io.metastore.shaded.io.grpc.LoadBalancerProvider;
    uses io.metastore.shaded.io.grpc.ManagedChannelProvider;
    uses io.metastore.shaded.io.grpc.NameResolverProvider;
    uses io.metastore.shaded.io.grpc.ServerProvider;
    uses io.metastore.shaded.io.netty.bootstrap.ChannelInitializerExtension;

    // The library builds Netty's channels and servers directly, and uses no other load balancer.
    provides io.metastore.shaded.io.grpc.LoadBalancerProvider with
            io.metastore.shaded.io.grpc.internal.PickFirstLoadBalancerProvider;
    provides io.metastore.shaded.io.grpc.NameResolverProvider with
            io.metastore.shaded.io.grpc.internal.DnsNameResolverProvider,
            io.metastore.shaded.io.grpc.netty.UdsNameResolverProvider;
}
