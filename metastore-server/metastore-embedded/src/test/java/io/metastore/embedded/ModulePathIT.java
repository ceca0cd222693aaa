package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.hosts.OptionalLibrariesHost;
import io.metastore.embedded.hosts.ShadedJarHost;
import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.MeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.common.ComponentLoader;
import io.opentelemetry.context.Context;
import java.io.File;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleDescriptor.Exports;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;

/** Checks the module descriptor of the packaged jar, which no compiler has checked. */
class ModulePathIT {
    private static final String LIBRARY = "io.metastore.embedded";

    @TempDir
    Path home;

    @Test
    void exportsOnlyThePublicPackages() throws Exception {
        assertThat(descriptor().exports())
                .filteredOn(exported -> !exported.isQualified())
                .map(Exports::source)
                .containsExactlyInAnyOrder(
                        LIBRARY, LIBRARY + ".client", LIBRARY + ".metrics", LIBRARY + ".recipes", LIBRARY + ".testing");
    }

    @Test
    void exportsToTheStarterTheInternalPackagesThatItImports() throws Exception {
        Pattern internalImport = Pattern.compile("import (?:static )?(" + LIBRARY + "\\.internal[.a-z]*)\\.[A-Z]");
        Set<String> imported = new HashSet<>();
        try (Stream<Path> sources = Files.walk(Path.of("../metastore-spring-boot-starter/src/main/java"))) {
            for (Path source : sources.filter(Files::isRegularFile).toList()) {
                internalImport
                        .matcher(Files.readString(source))
                        .results()
                        .forEach(match -> imported.add(match.group(1)));
            }
        }
        assertThat(descriptor().exports())
                .filteredOn(exported -> exported.targets().contains("metastore.spring"))
                .map(Exports::source)
                .containsAll(imported);
    }

    @Test
    void runsWithOnlySlf4j() throws Exception {
        assertThat(run(Jvm.path(MetaStore.class, Logger.class), Jvm.path(ShadedJarHost.class), ShadedJarHost.class))
                .contains("keys: 200", "metrics: true", "console page: true", "console query: true")
                .contains("org.rocksdb:rocksdbjni")
                .doesNotContain("SEVERE", "\tat ");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readsTheOptionalLibraries(boolean rocksDbIsAModule) throws Exception {
        String modulePath = Jvm.path(
                MetaStore.class,
                Logger.class,
                MeterRegistry.class,
                KeyValue.class,
                OpenTelemetry.class,
                Context.class,
                ComponentLoader.class);
        String classPath = Jvm.path(OptionalLibrariesHost.class);
        String rocksDb = File.pathSeparator + Jvm.path(RocksDB.class);

        String output = rocksDbIsAModule
                ? run(modulePath + rocksDb, classPath, OptionalLibrariesHost.class)
                : run(modulePath, classPath + rocksDb, OptionalLibrariesHost.class);

        assertThat(output).contains("revision: 2", "has meters: true").doesNotContain("\tat ");
    }

    private String run(String modulePath, String classPath, Class<?> host) throws Exception {
        Path output = home.resolve("output");
        List<String> options = List.of("--module-path", modulePath, "--add-modules=ALL-MODULE-PATH", "-cp", classPath);
        Jvm.run(home, output, options, host.getName());
        return Files.readString(output);
    }

    private static ModuleDescriptor descriptor() throws Exception {
        return ModuleFinder.of(Path.of(Jvm.path(MetaStore.class)))
                .find("metastore.embedded")
                .orElseThrow()
                .descriptor();
    }
}
