package io.metastore.server.architecture;

import static com.tngtech.archunit.core.domain.JavaModifier.ABSTRACT;
import static com.tngtech.archunit.core.domain.JavaModifier.STATIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;

/**
 * Detects class initialization cycles. Two threads that initialize mutually dependent classes deadlock with no visible
 * lock (JLS 12.4.2), and the member stays up but applies nothing. This depends on the timing of the first requests, so
 * few runs hit it.
 */
@AnalyzeClasses(
        packages = {"io.metastore.raft", "io.metastore.storage", "io.metastore.server"},
        importOptions = DoNotIncludeTests.class)
@Tag("long")
class ClassInitializationTest {

    @ArchTest
    static void classInitializationHasNoCycles(JavaClasses classes) {
        List<String> inCycles = classes.stream()
                .filter(type -> reachable(neededBy(type), ClassInitializationTest::neededBy)
                        .contains(type))
                .map(JavaClass::getName)
                .toList();

        assertThat(inCycles).isEmpty();
    }

    /**
     * Returns the classes initialized before this one or by its initializer. Calls resolve to their declared target.
     */
    private static Set<JavaClass> neededBy(JavaClass type) {
        Set<JavaClass> needed = new HashSet<>();
        if (!type.isInterface()) {
            needed.addAll(type.getAllRawSuperclasses());
            type.getAllRawInterfaces().stream()
                    .filter(ClassInitializationTest::hasDefaultMethod)
                    .forEach(needed::add);
        }
        List<? extends JavaCodeUnit> initializer =
                type.getStaticInitializer().stream().toList();
        for (JavaCodeUnit code : reachable(initializer, ClassInitializationTest::calledBy)) {
            if (code instanceof JavaConstructor || code.getModifiers().contains(STATIC)) {
                needed.add(code.getOwner());
            }
            code.getFieldAccesses()
                    .forEach(access -> access.getTarget()
                            .resolveMember()
                            .filter(field -> field.getModifiers().contains(STATIC))
                            .ifPresent(field -> needed.add(field.getOwner())));
        }
        // No other thread can enter the cycle through an anonymous class.
        needed.removeIf(other -> other.equals(type) || other.isAnonymousClass() || !isOurs(other));
        return needed;
    }

    private static List<? extends JavaCodeUnit> calledBy(JavaCodeUnit code) {
        return code.getCallsFromSelf().stream()
                .filter(call -> isOurs(call.getTargetOwner()) && !call.isDeclaredInLambda())
                .flatMap(call -> call.getTarget().resolveMember().stream())
                .toList();
    }

    private static boolean hasDefaultMethod(JavaClass type) {
        return type.getMethods().stream()
                .map(JavaCodeUnit::getModifiers)
                .anyMatch(modifiers -> !modifiers.contains(ABSTRACT) && !modifiers.contains(STATIC));
    }

    private static boolean isOurs(JavaClass type) {
        return type.getName().startsWith("io.metastore.");
    }

    private static <T> Set<T> reachable(Collection<? extends T> from, Function<T, Collection<? extends T>> next) {
        Set<T> seen = new HashSet<>();
        Deque<T> open = new ArrayDeque<>(from);
        while (!open.isEmpty()) {
            T each = open.remove();
            if (seen.add(each)) {
                open.addAll(next.apply(each));
            }
        }
        return seen;
    }
}
