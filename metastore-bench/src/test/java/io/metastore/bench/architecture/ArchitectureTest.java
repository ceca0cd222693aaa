package io.metastore.bench.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** The package structure of this module. Load tests must work against any etcd, so only JMH may use the server. */
@AnalyzeClasses(packages = "io.metastore.bench", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {
    @ArchTest
    static final ArchRule loadTestsUseOnlyTheWireProtocol = noClasses()
            .that()
            .resideOutsideOfPackage("io.metastore.bench.jmh..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.metastore.storage..", "io.metastore.server..");

    @ArchTest
    static final ArchRule raftAndRocksDbAreLeftToTheirModules = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.metastore.raft..", "com.alipay.sofa..", "org.rocksdb..");

    @ArchTest
    static final ArchRule packagesHaveNoCycles =
            slices().matching("io.metastore.bench.(**)").should().beFreeOfCycles();
}
