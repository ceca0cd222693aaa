package io.metastore.bench.architecture;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.metastore.bench.client.Caller;
import io.metastore.bench.client.http2.Http2Connection;

/** The package structure of this module. Load tests must work against any etcd, so only JMH may use the server. */
@AnalyzeClasses(packages = "io.metastore.bench", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {
    private static final String BENCHMARKS = "io.metastore.bench.jmh..";
    private static final String JETCD = "io.metastore.bench.client.jetcd..";

    @ArchTest
    static final ArchRule loadTestsUseOnlyTheWireProtocol = noClasses()
            .that()
            .resideOutsideOfPackages(BENCHMARKS, JETCD)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.metastore.api..",
                    "io.metastore.raft..",
                    "io.metastore.storage..",
                    "io.metastore.server..",
                    "io.etcd..",
                    "io.grpc..",
                    "com.google.protobuf..",
                    "org.openjdk.jmh..",
                    BENCHMARKS);

    @ArchTest
    static final ArchRule jetcdDoesNotUseOurTransport = noClasses()
            .that()
            .resideInAPackage(JETCD)
            .should()
            .dependOnClassesThat(resideInAPackage("io.metastore..")
                    .and(resideOutsideOfPackage(JETCD))
                    .and(resideOutsideOfPackage("io.metastore.bench.client")));

    @ArchTest
    static final ArchRule packagesHaveNoCycles =
            slices().matching("io.metastore.bench.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule layersDependDownwards = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .layer("base")
            .definedBy("..bench.client..", "..bench.measure")
            .layer("driver")
            .definedBy("..bench.driver")
            .layer("scripts")
            .definedBy("..bench.load", "..bench.workload")
            .layer("cluster")
            .definedBy("..bench.cluster")
            .layer("scenario")
            .definedBy("..bench.scenario")
            .layer("runner")
            .definedBy("..bench.runner")
            .layer("commands")
            .definedBy("..bench.smoke", "..bench.production", "..bench.report", "..bench.scale")
            .whereLayer("commands")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("runner")
            .mayOnlyBeAccessedByLayers("commands")
            .whereLayer("scenario")
            .mayOnlyBeAccessedByLayers("commands")
            .whereLayer("cluster")
            .mayOnlyBeAccessedByLayers("scenario", "runner", "commands")
            .whereLayer("driver")
            .mayOnlyAccessLayers("base")
            .whereLayer("base")
            .mayNotAccessAnyLayer();

    @ArchTest
    static final ArchRule onlyTheDriverAndClientPackagesMakeCalls = noClasses()
            .that()
            .resideOutsideOfPackages("..bench.client..", "..bench.driver")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(Caller.class, Http2Connection.class);

    @ArchTest
    static final ArchRule onlyTheRunnerSuspendsServers = noClasses()
            .that()
            .resideOutsideOfPackages("..bench.cluster", "..bench.runner")
            .should()
            .callMethodWhere(target(name("freeze")));

    @ArchTest
    static final ArchRule benchmarksLeaveRaftAndRocksDbToTheirModules = noClasses()
            .that()
            .resideInAPackage(BENCHMARKS)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.metastore.raft..",
                    "com.alipay.sofa..",
                    "org.rocksdb..",
                    "io.metastore.bench.load..",
                    "io.metastore.bench.smoke..",
                    "io.metastore.bench.client..");
}
