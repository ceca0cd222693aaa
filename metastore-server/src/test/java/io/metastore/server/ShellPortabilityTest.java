package io.metastore.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the launchers for constructs that work on Linux but fail on macOS, which has bash 3.2 as sh and BSD tools. */
class ShellPortabilityTest {
    private static final Pattern CASE = Pattern.compile("\\bcase\\s.*\\sin\\s", Pattern.DOTALL);
    private static final Pattern GNU_ONLY = Pattern.compile(String.join(
            "|",
            "(?<![\\w-])(realpath|nproc|timeout|tac|sha256sum|md5sum|flock|setsid)[ )]",
            "\\b(readlink -[fem]|sed -[ir]|grep -\\w*P|date -d|sort -V|xargs -[rd]|find .*-printf)",
            "\\b(cp|mv|rm|ln|mkdir|mktemp|head|tail|sync|stat) --\\w",
            "\\bstat (-L )?-c(?!.*\\|\\| stat (-L )?-f)"));

    static List<Path> launchers() throws IOException {
        try (Stream<Path> server = Files.list(Path.of("src/main/dist/bin"));
                Stream<Path> bench = Files.list(Path.of("../metastore-bench/bin"))) {
            return Stream.concat(server, bench).toList();
        }
    }

    @ParameterizedTest
    @MethodSource("launchers")
    void launcherIsPortable(Path launcher) throws IOException {
        String script = Files.readString(launcher);

        assertThat(script).startsWith("#!/bin/sh\n");
        assertThat(problems(script)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "a=$({\n  b=$(date)\n  case $b in *x*) echo x ;; esac\n} | cksum)",
                "a=$(case $b in (x) echo x ;; y) echo y ;; esac)",
                "a=$(readlink -f \"$0\")",
                "a=$(nproc)",
                "stat -c %s file"
            })
    void reportsConstructsThatFailOnMacOs(String script) {
        assertThat(problems(script)).hasSize(1);
    }

    private static List<String> problems(String script) {
        String code = script.replaceAll("(?m)(^|\\s)#.*", "");
        List<String> problems = new ArrayList<>();
        GNU_ONLY.matcher(code).results().forEach(tool -> problems.add("GNU only: " + tool.group()));
        for (int start = code.indexOf("$("); start >= 0; start = code.indexOf("$(", start + 1)) {
            String substitution = substitutionAt(code, start);
            if (CASE.matcher(substitution).find() && !substitution.contains("esac")) {
                problems.add("bash 3.2 ends the substitution at a case pattern: " + substitution);
            }
        }
        return problems;
    }

    /** Bash 3.2 finds the end of a command substitution by counting parentheses, without parsing it. */
    private static String substitutionAt(String code, int start) {
        int end = start + 2;
        for (int depth = 1; depth > 0 && end < code.length(); end++) {
            depth += code.charAt(end) == '(' ? 1 : code.charAt(end) == ')' ? -1 : 0;
        }
        return code.substring(start, end);
    }
}
