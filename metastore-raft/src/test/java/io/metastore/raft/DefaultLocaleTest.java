package io.metastore.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.raft.internal.snapshot.SnapshotManifest;
import io.metastore.raft.internal.storage.Vote;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
@Timeout(60)
class DefaultLocaleTest {

    private static final Locale ARABIC_DIGITS = Locale.forLanguageTag("ar-EG");

    @TempDir
    Path dir;

    private static long crc(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return crc.getValue();
    }

    @Test
    void membersRestartAndInstallSnapshots() throws Exception {
        Locale before = Locale.getDefault(Locale.Category.FORMAT);
        Locale.setDefault(Locale.Category.FORMAT, ARABIC_DIGITS);
        try (LocalGroup group = new LocalGroup(dir, 3).startAll()) {
            long follower = group.awaitFollower();
            group.stop(follower);
            for (int i = 0; i < 2; i++) {
                group.awaitAgreement();
                for (RaftNode node : group.running().values()) {
                    node.snapshotNow().get();
                }
            }
            group.start(follower);
            group.awaitAgreement();

            assertThat(group.machine(follower).loads).hasPositiveValue();
            assertThat(group.dirOf(follower).resolve("meta/vote")).content().containsPattern("vote [0-9]+ ");
            assertThat(group.fatal).isEmpty();
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, before);
        }
    }

    @Test
    void voteFileWithUnreadableTermDigitsYieldsAHigherTerm() throws IOException {
        String line = "vote ?? 2:1 %08x\n".formatted(crc("vote ?? 2:1"));
        Files.writeString(dir.resolve("vote"), line);
        assertThat(Vote.read(dir)).isEqualTo(new Vote(100, "0.0.0.0:0"));

        Files.writeString(dir.resolve("vote"), line.replace("??", "?"));
        assertThatThrownBy(() -> Vote.read(dir)).hasMessageContaining("damaged");
    }

    @Test
    void readsAManifestWithLocalizedDigits() throws IOException {
        String body =
                String.format(ARABIC_DIGITS, "metastore-snapshot 1\nindex 5\nterm 2\nfile 00000007 %d state/a\n", 123);
        assertThat(body).doesNotContain("123");
        Files.writeString(dir.resolve("manifest"), body + "end %08x\n".formatted(crc(body)));

        assertThat(SnapshotManifest.read(dir))
                .isEqualTo(new SnapshotManifest(5, 2, Map.of("state/a", new SnapshotManifest.Content(123, 7))));
    }
}
