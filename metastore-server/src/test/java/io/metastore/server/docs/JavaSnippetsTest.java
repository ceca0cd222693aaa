package io.metastore.server.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("long")
class JavaSnippetsTest {
    private static final String PROGRAM = """
            import com.google.protobuf.ByteString;
            import io.grpc.ManagedChannel;
            import io.metastore.api.rpc.*;
            import io.metastore.server.MetaStoreServer;
            import java.nio.file.Path;

            class Example {
                public static void main(String[] args) throws Exception {
                    %s
                }
            }
            """;

    /** Uses its own JVM, because the snippet writes to the working directory and to standard output. */
    @Test
    void serverSnippetCompilesAndReadsItsWrite(@TempDir Path directory) throws Exception {
        String snippet = Page.read(Repository.ROOT.resolve("docs/reference/unshaded-server.md"))
                .blocks("java")
                .filter(block -> block.contains("MetaStoreServer"))
                .findFirst()
                .orElseThrow();
        Files.writeString(directory.resolve("Example.java"), PROGRAM.formatted(snippet));
        Path output = directory.resolve("output");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();

        Process example = new ProcessBuilder(
                        java, "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), "Example.java")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int exitCode = example.waitFor();
            assertThat(exitCode).as(Files.readString(output)).isZero();
            assertThat(Files.readAllLines(output)).contains("hello");
        } finally {
            example.destroyForcibly();
        }
    }

    @Test
    void otherSnippetsQuoteTheExamples() throws IOException {
        String examples = Repository.read(
                        Repository.files("metastore-server/metastore-embedded/examples", ".java").stream())
                .replaceAll("\\s", "");
        assertThat(Stream.of(
                                "README.md",
                                "docs/start/java-tutorial.md",
                                "docs/java/embedding.md",
                                "docs/java/embedded-cluster.md",
                                "docs/java/transactions.md",
                                "docs/java/locks.md",
                                "docs/java/work-queues.md",
                                "docs/java/recipes.md",
                                "docs/java/client.md",
                                "docs/reference/grpc-client.md",
                                "docs/java/test-clusters.md")
                        .flatMap(
                                page -> Page.read(Repository.ROOT.resolve(page)).blocks("java"))
                        .filter(block -> !block.contains("MetaStoreServer"))
                        // Each import is a quotation of its own.
                        .flatMap(block -> Stream.of(block.split("(?m)(?<=^import .{1,120};)"))))
                .isNotEmpty()
                .allMatch(block -> examples.contains(block.replaceAll("\\s", "")));

        String manual = Files.readString(Repository.ROOT.resolve("docs/java/client.md"));
        assertThat(Pattern.compile("(?m)\\| `([^`]+)` \\|$")
                        .matcher(manual.substring(manual.indexOf("## Coming from jetcd")))
                        .results()
                        .map(cell -> cell.group(1).replaceAll("\\s", "")))
                .isNotEmpty()
                .allMatch(examples::contains);
    }
}
