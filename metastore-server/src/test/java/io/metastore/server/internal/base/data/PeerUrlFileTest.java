package io.metastore.server.internal.base.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerUrlFileTest {

    @TempDir
    Path directory;

    @Test
    void keepsItsIndexUntilAnUpdateHasOne() {
        open(7).update(List.of(member(2, 20)), Set.of(), List.of());
        assertThat(open(7).index()).isZero();

        open(7).update(List.of(member(2, 20)), Set.of(), List.of(), 42);
        open(7).update(List.of(member(3, 30)), Set.of(), List.of());

        assertThat(open(7).index()).isEqualTo(42);
    }

    private PeerUrlFile open(long clusterId) {
        return new PeerUrlFile(directory.resolve("peers"), new Identity(clusterId, 1));
    }

    private static Member member(long id, int port) {
        return new Member(id, "", List.of("http://127.0.0.1:" + port), List.of(), false);
    }

    @Test
    void keepsTheLatestUrlsOfEachPeerUntilItIsRemoved() {
        open(7).update(List.of(member(1, 10), member(2, 20), member(3, 30), member(4, 40)), Set.of(), List.of());
        open(7).update(List.of(member(2, 21)), Set.of(3L), List.of());

        assertThat(open(7).peers()).containsExactly(member(2, 21), member(4, 40));
        assertThat(open(7).members()).contains(member(1, 10));
        assertThat(open(8).peers()).as("another cluster").isEmpty();
    }

    @Test
    void ignoresACorruptOrTruncatedFile() throws IOException {
        open(7).update(List.of(member(2, 20)), Set.of(), List.of());
        Path file = directory.resolve("peers");
        byte[] intact = Files.readAllBytes(file);
        for (int at = 0; at < intact.length; at++) {
            byte[] flipped = intact.clone();
            flipped[at] ^= 1;
            for (byte[] corrupt : List.of(flipped, Arrays.copyOf(intact, at))) {
                Files.write(file, corrupt);
                assertThat(open(7).peers()).isEmpty();
            }
        }
    }

    @Test
    void keepsFormerMembersApartFromItsPeers() {
        List<Member> dropped = List.of(member(2, 20));
        open(7).update(dropped, Set.of(), List.of());

        open(7).update(List.of(), Set.of(2L), dropped);

        assertThat(open(7).former()).isEqualTo(dropped);
        assertThat(open(7).peers()).isEmpty();
    }
}
