package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class DeploymentsTest {
    @Test
    @Timeout(120)
    void jobsSurviveEachDeploymentChangeAndAreRebalanced(@TempDir Path data) throws Exception {
        assertEquals(
                List.of(6, 2, 3, 6),
                Deployments.run(data).stream().map(List::size).toList());
    }
}
