package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderElectionTest {
    @Test
    void everyInstanceLeadsOnce() throws Exception {
        assertEquals(
                List.of("a", "b", "c"), LeaderElection.run().stream().sorted().toList());
    }
}
