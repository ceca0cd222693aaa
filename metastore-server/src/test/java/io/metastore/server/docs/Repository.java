package io.metastore.server.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The checkout that the manual describes. Tests run in the server module's directory. */
final class Repository {
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    static final List<String> MODULES = List.of(
            "metastore-api",
            "metastore-raft",
            "metastore-storage",
            "metastore-server",
            "metastore-server/metastore-embedded",
            "metastore-server/metastore-integration",
            "metastore-server/metastore-spring-boot-starter",
            "metastore-bench");

    private Repository() {}

    static List<Path> files(String directory, String suffix) {
        try (Stream<Path> files = Files.walk(ROOT.resolve(directory))) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the matching files of every module. */
    static Stream<Path> sources(String directory, String suffix) {
        return MODULES.stream()
                .map(module -> module + "/" + directory)
                .filter(root -> Files.isDirectory(ROOT.resolve(root)))
                .flatMap(root -> files(root, suffix).stream());
    }

    static Stream<Path> poms() {
        return Stream.concat(Stream.of("."), MODULES.stream()).map(module -> ROOT.resolve(module + "/pom.xml"));
    }

    static String read(Stream<Path> files) {
        return files.map(Repository::read).collect(Collectors.joining("\n"));
    }

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
