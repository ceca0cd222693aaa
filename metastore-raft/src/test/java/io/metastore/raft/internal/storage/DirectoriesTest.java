package io.metastore.raft.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoriesTest {

    @TempDir
    Path parent;

    /** The previous process may have been killed just after renaming a vote file, a segment or a snapshot. */
    @Test
    void fsyncsExistingDirectoriesAtStart() throws Exception {
        Path dir = parent.resolve("raft");
        Directories.create(dir);
        List<Path> forced = new ArrayList<>();

        Directories.create(dir, forced::add);

        assertThat(forced).containsExactly(Directories.log(dir), Directories.meta(dir), Directories.snapshot(dir), dir);
    }
}
