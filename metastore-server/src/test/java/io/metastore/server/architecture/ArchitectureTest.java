package io.metastore.server.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.metastore.api.EtcdError;
import io.metastore.storage.internal.Refusal;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/** The allowed dependencies between modules and packages. */
@AnalyzeClasses(
        packages = "io.metastore",
        importOptions = {DoNotIncludeTests.class, ArchitectureTest.NotGenerated.class})
class ArchitectureTest {
    /** The classes that protoc generates are half of the bytecode. Dependencies on them are still checked. */
    static final class NotGenerated implements ImportOption {
        private static final Pattern GENERATED = Pattern.compile(".*/io/metastore/api/(log|peer|rpc|standby)/.*");

        @Override
        public boolean includes(Location location) {
            return !location.matches(GENERATED);
        }
    }

    /** The packages of {@code io.metastore.server.internal}, from the top layer to the bottom one. */
    private static final List<String> LAYERS =
            List.of("process", "member", "features", "services", "replication", "net", "base");

    private static final String INTERNAL = "io.metastore.server.internal.";
    private static final String STARTUP = INTERNAL + "member.startup";
    private static final String CLI = INTERNAL + "process.cli";

    @ArchTest
    static void layersDependDownwards(JavaClasses classes) {
        for (int layer = 1; layer < LAYERS.size(); layer++) {
            noClasses()
                    .that()
                    .resideInAPackage(INTERNAL + LAYERS.get(layer) + "..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(packagesOf(LAYERS.subList(0, layer)))
                    .check(classes);
        }
    }

    private static String[] packagesOf(List<String> layers) {
        return layers.stream().map(layer -> INTERNAL + layer + "..").toArray(String[]::new);
    }

    @ArchTest
    static final ArchRule everyClassIsInALayerOrInAReleasedPackage = classes()
            .that()
            .resideInAPackage("io.metastore.server..")
            .and()
            .doNotHaveSimpleName("package-info")
            .should()
            .resideInAnyPackage(packagesOf(LAYERS))
            .orShould()
            .resideInAnyPackage("io.metastore.server", "io.metastore.server.config..", "io.metastore.server.data");

    @ArchTest
    static final ArchRule theSettingsUseNoLayer = noClasses()
            .that()
            .resideInAPackage("io.metastore.server.*..")
            .and()
            .resideOutsideOfPackage(INTERNAL + ".")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(packagesOf(LAYERS));

    @ArchTest
    static final ArchRule onlyTheWiringUsesOptionalFeatures = noClasses()
            .that()
            .resideOutsideOfPackages(INTERNAL + "features..", STARTUP, CLI)
            .should()
            .dependOnClassesThat()
            .resideInAPackage(INTERNAL + "features..");

    /** The client library only compares errors. */
    @ArchTest
    static final ArchRule everyRefusalNamesItsCause = noClasses()
            .that()
            .resideOutsideOfPackages("io.metastore.api..", "io.metastore.internal.remote..")
            .and()
            .doNotBelongToAnyOf(Refusal.class)
            .should()
            .accessField(EtcdError.class, "TOO_MANY_REQUESTS");

    @ArchTest
    static final ArchRule mvccInternalsStayInTheStore = noClasses()
            .that()
            .resideOutsideOfPackage("io.metastore.storage.mvcc..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.metastore.storage.mvcc.internal..");

    @ArchTest
    static final ArchRule packagesOfStorageFormNoCycle =
            slices().matching("io.metastore.storage.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule packagesOfTheServerFormNoCycle =
            slices().matching("io.metastore.server.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule packagesBelowTheRaftFacadeFormNoCycle =
            slices().matching("io.metastore.raft.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule raftInternalsStayInTheirModule = noClasses()
            .that()
            .resideOutsideOfPackage("io.metastore.raft..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.metastore.raft.internal..");

    @ArchTest
    static final ArchRule facadePackagesHoldOnlyPublicTypes = classes()
            .that()
            .resideInAnyPackage("io.metastore.raft", "io.metastore.server")
            .and()
            .areTopLevelClasses()
            .and()
            .doNotHaveSimpleName("package-info")
            .should()
            .bePublic();

    @ArchTest
    static final ArchRule componentsDoNotDependOnStartUp = noClasses()
            .that()
            .resideInAPackage("io.metastore.server.*..")
            .and()
            .resideOutsideOfPackages(STARTUP, CLI)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(STARTUP, CLI);

    @ArchTest
    static final ArchRule onlyTheCommandLineUsesTheEmbeddingApi = noClasses()
            .that()
            .resideInAPackage("io.metastore.server.*..")
            .and()
            .resideOutsideOfPackage(CLI)
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.metastore.server");

    @ArchTest
    static final ArchRule onlyRaftDependsOnJraft = noClasses()
            .that()
            .resideOutsideOfPackage("io.metastore.raft..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("com.alipay.sofa.jraft..");

    @ArchTest
    static final ArchRule onlyWorkaroundsReachIntoJraft = noClasses()
            .that()
            .resideInAPackage("io.metastore.raft..")
            .and()
            .resideOutsideOfPackage("io.metastore.raft.internal.workaround")
            .should()
            .dependOnClassesThat()
            .haveSimpleName("NodeImpl")
            .orShould()
            .dependOnClassesThat()
            .resideInAPackage("java.lang.reflect");

    @ArchTest
    static final ArchRule onlyTheEngineDependsOnRocksDb = noClasses()
            .that()
            .resideOutsideOfPackages("io.metastore.storage.engine..", "io.metastore.raft..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.rocksdb..");

    /** The in-memory engine must run without rocksdbjni, which loading RocksEngine requires. */
    @ArchTest
    static final ArchRule onlyCodeThatOpensTheDiskEngineNamesIt = noClasses()
            .that()
            .resideOutsideOfPackages("io.metastore.storage.engine", STARTUP, CLI, INTERNAL + "features.backup")
            .should()
            .dependOnClassesThat()
            .haveSimpleName("RocksEngine");

    /** The SDK is optional, and a separate class loader defines it together with the S3 package. */
    @ArchTest
    static final ArchRule theS3PackageIsLoadedOnlyByName = noClasses()
            .that()
            .resideOutsideOfPackage(INTERNAL + "features.backup.s3")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("software.amazon..", "org.apache.hc..", INTERNAL + "features.backup.s3");

    /** OpenTelemetry is optional too. The one other class that names it only carries the application's instance. */
    @ArchTest
    static final ArchRule theOpenTelemetryPackageIsLoadedOnlyByName = noClasses()
            .that()
            .resideOutsideOfPackage(INTERNAL + "features.tracing.otel")
            .and()
            .doNotHaveSimpleName("OpenTelemetryTracing")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.opentelemetry..", INTERNAL + "features.tracing.otel");

    /** The application of an embedded member can occupy the common pool, its timer and the carriers of virtual threads. */
    @ArchTest
    static final ArchRule noClassUsesTheSharedThreadsOfTheJvm = noClasses()
            .should()
            .accessTargetWhere(
                    DescribedPredicate.describe("it runs on shared threads", ArchitectureTest::sharesThreads));

    private static boolean sharesThreads(JavaAccess<?> access) {
        if (!(access.getTarget() instanceof CodeUnitAccessTarget method)
                || !method.getOwner().getPackageName().startsWith("java.")) {
            return false;
        }
        boolean takesExecutor =
                method.getRawParameterTypes().stream().anyMatch(type -> type.isEquivalentTo(Executor.class));
        return method.getName()
                        .matches(
                                "orTimeout|completeOnTimeout|delayedExecutor|commonPool|parallel.*|.*Virtual(Thread.*)?")
                || (method.getName().endsWith("Async") && !takesExecutor);
    }

    @ArchTest
    static final ArchRule raftKnowsNoKeys = noClasses()
            .that()
            .resideInAPackage("io.metastore.raft..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.metastore.storage..", "io.metastore.server..", "io.metastore.api..");

    @ArchTest
    static final ArchRule storageDependsOnNeitherRaftNorServer = noClasses()
            .that()
            .resideInAPackage("io.metastore.storage..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.metastore.raft..", "io.metastore.server..", "io.grpc..", "io.netty..");

    @ArchTest
    static final ArchRule onlyReplicationAppliesAndProposes = noClasses()
            .that()
            .resideOutsideOfPackages(INTERNAL + "replication", "io.metastore.raft..")
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("io.metastore.raft.Proposal")
            .orShould()
            .dependOnClassesThat()
            .haveFullyQualifiedName("io.metastore.raft.CommittedEntry");

    @ArchTest
    static final ArchRule noClassUsesJavaDeserialization =
            noClasses().should().dependOnClassesThat().haveFullyQualifiedName("java.io.ObjectInputStream");

    @ArchTest
    static final ArchRule onlyProcessSetupDependsOnTheLogBackend = noClasses()
            .that()
            .resideOutsideOfPackage(INTERNAL + "process.logging..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("ch.qos.logback..");

    @ArchTest
    static final ArchRule onlyTheCommandLineSetsUpTheProcess = noClasses()
            .that()
            .doNotHaveFullyQualifiedName("io.metastore.server.Main")
            .and()
            .resideOutsideOfPackages(CLI, INTERNAL + "process.logging..", INTERNAL + "process.systemd..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(INTERNAL + "process.logging..", INTERNAL + "process.systemd..");

    @ArchTest
    static final ArchRule noClassDependsOnJUnit =
            noClasses().should().dependOnClassesThat().resideInAnyPackage("org.junit..");
}
