package io.metastore.server.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;

@AnalyzeClasses(packages = WatchStructureTest.WATCH, importOptions = DoNotIncludeTests.class)
class WatchStructureTest {
    static final String WATCH = "io.metastore.storage.watch";

    @ArchTest
    static final ArchRule classesAreFreeOfCycles = slices().assignedFrom(new TopLevelClasses())
            .should()
            .beFreeOfCycles()
            // The released factory method WatchHistory.of creates its implementation.
            .ignoreDependency(WATCH + ".WatchHistory", WATCH + ".StoreHistory");

    @ArchTest
    static final ArchRule oneClassChangesWatcherStates = onlyWatcherStatesCalls("setState");

    @ArchTest
    static final ArchRule oneClassMovesCursors = onlyWatcherStatesCalls("setNext");

    private static ArchRule onlyWatcherStatesCalls(String method) {
        return methods()
                .that()
                .areDeclaredIn(WATCH + ".Watcher")
                .and()
                .haveName(method)
                .should()
                .onlyBeCalled()
                .byClassesThat(JavaClass.Predicates.simpleName("WatcherStates"));
    }

    private static final class TopLevelClasses implements SliceAssignment {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            return type.getPackageName().equals(WATCH)
                    ? SliceIdentifier.of(type.getBaseComponentType().getName().replaceAll(".*\\.|\\$.*", ""))
                    : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
            return "top-level classes";
        }
    }
}
