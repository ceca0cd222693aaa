package io.metastore.server.internal.base.data;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.data.StartException;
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

    private void assertStarts(boolean automatic) {
        assertThatCode(() -> MisplacedRestore.check(volume.resolve("data"), automatic))
                .doesNotThrowAnyException();
    }

    private void assertRefused(boolean automatic, Path other) {
        assertThatThrownBy(() -> MisplacedRestore.check(volume.resolve("data"), automatic))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("set --data-dir=" + other + ",");
    }

    @Test
    void unusedRestoreInTheParentPreventsOnlyAnEmptyStart() throws Exception {
        restored(volume, Identity.NEVER_STARTED);
        assertRefused(false, volume);

        restored(volume.resolve("data"), Identity.NEVER_STARTED);
        assertStarts(true);
    }

    @Test
    void memberThatHasRunInTheParentPreventsOnlyAnAutomaticStart() throws Exception {
        restored(volume, FeatureLevel.supported());
        assertStarts(false);
        assertRefused(true, volume);
    }

    @Test
    void restoreBesideTheDirectoryPreventsOnlyAnAutomaticStart() throws Exception {
        restored(volume.resolve("default.etcd"), Identity.NEVER_STARTED);
        assertStarts(false);
        assertRefused(true, volume.resolve("default.etcd"));
    }

    @Test
    void restoreBelowTheDirectoryPreventsAnAutomaticStart() throws Exception {
        restored(volume.resolve("data/default.etcd"), Identity.NEVER_STARTED);
        assertRefused(true, volume.resolve("data/default.etcd"));
    }
}
