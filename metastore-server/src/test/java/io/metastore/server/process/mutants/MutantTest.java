package io.metastore.server.process.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** That a defect still has the method that it was made for; what it does there, members show. */
class MutantTest {

    private static final String WOVEN_IN = MutantTest.class.getPackageName().replace('.', '/');

    @ParameterizedTest
    @EnumSource
    void aDefectFindsItsMethod(Mutant mutant) {
        byte[] changed = mutant.changedClass();

        assertThat(new String(changed, StandardCharsets.ISO_8859_1)).contains(WOVEN_IN);
    }
}
