package io.metastore.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonTest {
    @Test
    void roundsDoublesAndKeepsEverythingElse() {
        String json = Json.write(Map.of("a", List.of("\"\n\\", 7L, 2.0, 1.23456, Double.NaN)));
        assertThat(Json.readObject(json).get("a")).isEqualTo(Arrays.asList("\"\n\\", 7L, 2.0, 1.2346, null));
    }
}
