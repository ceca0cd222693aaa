package io.metastore.server.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.metastore.server.process.Binaries;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the verdicts that {@link SpiffeTest} expects against go-spiffe, which has a separate bundle for each trust domain. */
@Timeout(300)
class GoSpiffeIT {
    @Test
    void goSpiffeReachesTheSameVerdicts(@TempDir Path directory) throws Exception {
        Optional<Path> go = Binaries.find("go");
        assumeTrue(go.isPresent(), "Go is not installed");
        SpiffeForms all = new SpiffeForms();
        Path bundles = Files.createDirectory(directory.resolve("bundles"));
        for (var root : all.roots.entrySet()) {
            Files.writeString(bundles.resolve(root.getKey()), root.getValue().pem());
        }
        List<String> command = new ArrayList<>(List.of(go.orElseThrow().toString(), "run", ".", bundles.toString()));
        for (SpiffeForms.Form form : all.forms) {
            command.add(Files.writeString(directory.resolve(command.size() + ".pem"), form.chain())
                    .toString());
        }
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        Process process = new ProcessBuilder(command)
                .directory(Path.of("src/test/go/spiffe").toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        try {
            assertThat(process.waitFor()).as(Files.readString(err)).isZero();
        } finally {
            process.destroyForcibly();
        }

        List<String> verdicts = Files.readAllLines(out);
        assertThat(verdicts)
                .zipSatisfy(
                        all.forms,
                        (verdict, form) ->
                                assertThat(verdict).startsWith(form.goSpiffeAccepts() ? "accepted" : "rejected"));
    }
}
