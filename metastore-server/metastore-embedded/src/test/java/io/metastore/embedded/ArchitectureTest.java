package io.metastore.embedded;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The allowed dependencies between the packages of the client. */
class ArchitectureTest {
    private static final String INTERNAL = "io.metastore.embedded.internal";

    /** The empty name is the package of the clients. */
    private static final List<String> TOP_TO_BOTTOM =
            List.of(".queue", "", ".transactions", ".locks", ".leases", ".watches", ".keys", ".calls", ".work");

    @Test
    void eachPackageUsesOnlyThoseBelowIt() {
        JavaClasses classes = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .importPackages(INTERNAL);
        List<String> above = new ArrayList<>(List.of("io.metastore.embedded", "io.metastore.embedded.recipes"));
        for (String layer : TOP_TO_BOTTOM) {
            noClasses()
                    .that()
                    .resideInAPackage(INTERNAL + layer)
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(above.toArray(String[]::new))
                    .check(classes);
            above.add(INTERNAL + layer);
        }
    }
}
