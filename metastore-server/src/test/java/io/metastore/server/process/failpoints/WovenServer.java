package io.metastore.server.process.failpoints;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.Program;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A copy of the packaged server that has every {@link Failpoint}. Not an agent, as for mutants: with one the JVM does without what
 * it has learnt for its start, and these members do little else than start.
 */
public final class WovenServer {

    private WovenServer() {}

    /** Makes it in {@code home}, which must not be there, and trains it. */
    public static Program install(Path home) throws IOException, InterruptedException {
        var unused = Binaries.metastore(); // skips the test where there is none
        FileTrees.copy(Binaries.metastoreHome(), home);
        Path lib = home.resolve("lib");
        weave(lib);
        addTrap(lib.resolve("failpoints.jar"));
        ProcessBuilder training = new ProcessBuilder(
                        home.resolve("bin/metastore").toString(), "train")
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("training.log").toFile());
        // No member lives long enough to gain from what is hot.
        training.environment().put(Binaries.JAVA_OPTIONS, Binaries.javaOptions() + " -Dmetastore.training.seconds=1");
        training.start().waitFor(); // what cannot be trained still runs
        return Binaries.metastoreIn(home);
    }

    private static void weave(Path lib) throws IOException {
        Set<Failpoint> left = EnumSet.allOf(Failpoint.class);
        for (Path file : FileTrees.files(lib)) {
            if (!file.toString().endsWith(".jar")) {
                continue;
            }
            try (FileSystem jar = FileSystems.newFileSystem(file)) {
                for (Failpoint failpoint : List.copyOf(left)) {
                    Path type = jar.getPath(failpoint.classFile());
                    if (Files.exists(type)) {
                        Files.write(type, failpoint.weave(Files.readAllBytes(type)));
                        left.remove(failpoint);
                    }
                }
            }
        }
        if (!left.isEmpty()) {
            throw new AssertionError("no jar in %s has the classes of %s".formatted(lib, left));
        }
    }

    private static void addTrap(Path file) throws IOException {
        String name = "/" + Trap.class.getName().replace('.', '/') + ".class";
        try (FileSystem jar = FileSystems.newFileSystem(file, Map.of("create", true));
                InputStream trap = Trap.class.getResourceAsStream(name)) {
            Files.createDirectories(jar.getPath(name).getParent());
            Files.copy(trap, jar.getPath(name));
        }
    }
}
