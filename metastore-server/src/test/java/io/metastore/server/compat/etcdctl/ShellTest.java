package io.metastore.server.compat.etcdctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ShellTest {

    @Test
    void maskingIgnoresTableWidthsButKeepsText() {
        assertThat(table("┌────────┬──────┐", "│   ID   │ NAME │", "│ <hex>  │  m1  │"))
                .isEqualTo(table("┌─────────┬──────┐", "│   ID    │ NAME │", "│   <hex> │  m1  │"))
                .isNotEqualTo(table("┌─────────┬──────┐", "│   ID    │ NAME │", "│   <hex> │  m2  │"));
    }

    /** An ID starts with 0 in one of 16 clusters. */
    @Test
    void maskingIgnoresIdPadding() {
        assertThat(Shell.withoutWidths("added to cluster  <cluster-hex>"))
                .isEqualTo(Shell.withoutWidths("added to cluster <cluster-hex>"));
    }

    @Test
    void maskingIgnoresDurationUnits() {
        for (String duration : new String[] {"1.2s", "3.4ms", "987.6\u00b5s"}) {
            assertThat(Shell.withoutDurations(read("proposal: took = " + duration + "\n")))
                    .isEqualTo("proposal: took = #\n");
        }
    }

    private static String table(String... lines) {
        return Shell.withoutWidths(read(String.join("\n", lines)));
    }

    /** Maps each UTF-8 byte to one character. */
    private static String read(String printed) {
        return new String(printed.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }
}
