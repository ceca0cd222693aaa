package io.metastore.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TemplateTest {
    private static String render(String text) {
        return Template.render(text, (name, arguments) -> switch (name) {
            case "join" -> String.join("+", arguments);
            case "markup" -> "$x {{join a}} \\";
            default -> null;
        });
    }

    @Test
    void omitsALineWithAMissingValueUnlessItHasADefault() {
        assertThat(render("a {{missing}}\nb {{missing 1 ? not here}}\nc {{join 1 \"2 3\" ? unused}}"))
                .isEqualTo("b not here\nc 1+2 3\n");
    }

    @Test
    void doesNotExpandValues() {
        assertThat(render("@set v {{markup}}\n$v {{join $v}}")).isEqualTo("$x {{join a}} \\ $x {{join a}} \\\n");
    }

    @Test
    void nestsBlocksAndRestoresVariables() {
        assertThat(render("""
                @# a comment
                @set n outer
                @define block name
                @for n in 1 2
                @if {{missing}}
                @if present
                never
                @else
                never
                @end
                @else
                $name $n
                @end
                @end
                @end
                @use block "a b"
                $n
                """)).isEqualTo("a b 1\na b 2\nouter\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"$undefined", "@use undefined", "@if open", "@end", "@set v {{missing}}"})
    void rejectsAMalformedTemplate(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> render(text)).withMessageContaining(text);
    }
}
