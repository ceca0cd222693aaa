import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the programs of docs/start/java-tutorial.md from their sources, as the page does. */
@Timeout(180)
class TutorialTest {
    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void killProcesses() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void basicsPutWatchAndLock() throws Exception {
        Process basics = run("Basics.java");

        assertEquals(
                List.of(
                        "red at revision 2",
                        "config/color changed at revision 3",
                        "held: true",
                        "free for others: false"),
                basics.inputReader().readAllLines());
        assertEquals(0, basics.waitFor());
    }

    @Test
    void anotherInstanceTakesOverTheLockAndTheStoppedOneRejoins() throws Exception {
        Files.writeString(Files.createDirectory(directory.resolve("target")).resolve("secret"), "5e".repeat(32) + "\n");
        BlockingQueue<String> output = new LinkedBlockingQueue<>();
        Map<String, Process> instances = new HashMap<>();
        for (String name : List.of("a", "b", "c")) {
            instances.put(name, runInstance(name, output));
        }
        List<String> started = List.of(output.take(), output.take(), output.take(), output.take());
        assertTrue(started.containsAll(List.of("a is ready", "b is ready", "c is ready")), started.toString());
        String first = started.stream()
                .filter(line -> line.endsWith(" has the lock, after nobody"))
                .findAny()
                .orElseThrow()
                .substring(0, 1);

        instances.get(first).destroy();
        instances.get(first).waitFor();
        String takeover = output.take();

        assertEquals(" has the lock, after " + first, takeover.substring(1));
        assertNotEquals(first, takeover.substring(0, 1));

        runInstance(first, output);
        assertEquals(first + " is ready", output.take());
    }

    private Process runInstance(String name, BlockingQueue<String> output) throws IOException {
        Process instance = run("Instance.java", name);
        Thread.ofPlatform().daemon().start(() -> instance.inputReader().lines().forEach(output::add));
        return instance;
    }

    private Process run(String source, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                Path.of("target/lib").toAbsolutePath() + "/*",
                Path.of("src/main/java", source).toAbsolutePath().toString()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        processes.add(process);
        return process;
    }
}
