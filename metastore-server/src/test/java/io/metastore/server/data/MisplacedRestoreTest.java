package io.metastore.server.data;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.storage.cluster.FeatureLevel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MisplacedRestoreTest {
    private static final long MEMBER = 7;

    @TempDir
    Path volume;

    private static void restored(Path directory, int level) throws Exception {
        try (DataDirectory data = DataDirectory.open(directory)) {
            new Identity(1, MEMBER).write(data, level);
            Files.createFile(data.root().resolve("restored-from"));
        }
    }

    private void assertStarts(boolean automatic, long member) {
        assertThatCode(() -> MisplacedRestore.check(volume.resolve("data"), automatic, member))
                .doesNotThrowAnyException();
    }

    private void assertRefused(boolean automatic, Path other) {
        assertThatThrownBy(() -> MisplacedRestore.check(volume.resolve("data"), automatic, MEMBER))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("set --data-dir=" + other + ",");
    }

    @Test
    void unusedRestoreInTheParentPreventsOnlyAnEmptyStart() throws Exception {
        restored(volume, FeatureLevel.INITIAL);
        assertRefused(false, volume);

        restored(volume.resolve("data"), FeatureLevel.INITIAL);
        assertStarts(true, MEMBER);
    }

    @Test
    void memberThatHasRunInTheParentPreventsOnlyAnAutomaticStart() throws Exception {
        restored(volume, FeatureLevel.supported());
        assertStarts(false, MEMBER);
        assertRefused(true, volume);
    }

    @Test
    void restoreBesideTheDirectoryPreventsOnlyAnAutomaticStartOfTheSameMember() throws Exception {
        restored(volume.resolve("default.etcd"), FeatureLevel.INITIAL);
        assertStarts(false, MEMBER);
        assertStarts(true, MEMBER + 1);
        assertRefused(true, volume.resolve("default.etcd"));
    }

    @Test
    void restoreBelowTheDirectoryPreventsAnAutomaticStart() throws Exception {
        restored(volume.resolve("data/default.etcd"), FeatureLevel.INITIAL);
        assertRefused(true, volume.resolve("data/default.etcd"));
    }
}
