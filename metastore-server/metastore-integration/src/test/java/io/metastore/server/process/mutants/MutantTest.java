package io.metastore.server.process.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that each mutant's target method still exists. Tests with real members check its effect. */
class MutantTest {

    private static final String WOVEN_IN = MutantTest.class.getPackageName().replace('.', '/');

    @ParameterizedTest
    @EnumSource
    void mutantTargetMethodExists(Mutant mutant) {
        assertThat(mutant.changedClasses().values())
                .isNotEmpty()
                .allSatisfy(changed -> assertThat(new String(changed, StandardCharsets.ISO_8859_1))
                        .contains(WOVEN_IN));
    }
}
