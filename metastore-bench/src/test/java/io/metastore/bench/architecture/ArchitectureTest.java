package io.metastore.bench.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Who may know whom in this module: load tests speak to any etcd, so they know the wire protocol, or jetcd, and nothing of ours. */
@AnalyzeClasses(packages = "io.metastore.bench", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {
    private static final String BENCHMARKS = "io.metastore.bench.jmh..";
    private static final String JETCD = "io.metastore.bench.client.jetcd..";

    @ArchTest
    static final ArchRule loadKnowsTheWireOnly = noClasses()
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
    static final ArchRule jetcdIsUsedAsByAStranger = noClasses()
            .that()
            .resideInAPackage(JETCD)
            .should()
            .dependOnClassesThat(resideInAPackage("io.metastore..").and(resideOutsideOfPackage(JETCD)));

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
                    "io.metastore.bench.compare..",
                    "io.metastore.bench.client..");
}
