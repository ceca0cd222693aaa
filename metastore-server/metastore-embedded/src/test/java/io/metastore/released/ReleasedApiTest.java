package io.metastore.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

/**
 * Checks the Java API of the releases in docs/reference/upgrade-notes.md. The test is in this module because it
 * depends on all other libraries.
 */
class ReleasedApiTest {
    @Test
    void everyReleasedTypeAndMemberStillExists() throws IOException {
        List<String> released = released();

        assertThat(released.size()).isGreaterThan(10_000);
        assertThat(released)
                .contains(
                        "io.metastore.embedded.MetaStore is a class",
                        "io.metastore.embedded.client.Query is a class",
                        "io.metastore.embedded.recipes.LeaderLatch is a class",
                        "io.metastore.server.config.GoDuration is a class",
                        "io.metastore.storage.mvcc.KeyBrowser is a class");
        assertThat(broken(released))
                .as("released API that was removed or changed")
                .isEmpty();
    }

    @Test
    void everyAdditionIsListed() throws Exception {
        Set<String> added = new TreeSet<>(ApiSignatures.current());
        released().forEach(added::remove);
        added.removeIf(ReleasedApiTest::isGeneratedDetail);
        // A newer JDK gives its own types more supertypes.
        added.removeIf(line -> line.matches("\\S+ extends java\\.\\S+"));

        try (InputStream in = getClass().getResourceAsStream("/released/api-additions.txt")) {
            assertThat(added)
                    .as("The next release promises these. Hide them, move them to an internal package, or list them in"
                            + " api-additions.txt")
                    .containsExactlyInAnyOrderElementsOf(lines(in));
        }
    }

    /** Of the code that protoc generates, only the messages and their field numbers are listed. */
    private static boolean isGeneratedDetail(String line) {
        String[] typeAndFact = line.split(" ", 2);
        try {
            Class<?> type = ApiSignatures.load(typeAndFact[0]);
            return MessageOrBuilder.class.isAssignableFrom(type)
                    && !(Message.class.isAssignableFrom(type) && typeAndFact[1].matches("is a class|.*_FIELD_NUMBER"));
        } catch (ClassNotFoundException impossible) {
            throw new AssertionError(impossible);
        }
    }

    private static List<String> released() throws IOException {
        try (InputStream in = new GZIPInputStream(ReleasedApiTest.class.getResourceAsStream("/released/api.txt.gz"))) {
            return lines(in);
        }
    }

    private static List<String> lines(InputStream in) throws IOException {
        return new String(in.readAllBytes(), UTF_8).lines().toList();
    }

    @Test
    void reportsRemovedTypesChangedMembersAndNewAbstractMethods() {
        List<String> facts = List.of(
                "io.metastore.raft.Removed is a class",
                "io.metastore.server.MetaStoreServer public void close(int)",
                "io.metastore.server.MetaStoreServer public static void close()",
                "io.metastore.raft.FatalHandler is extended by implementing []",
                ReleasedApiTest.class.getName() + " is a class");

        assertThat(broken(facts)).isEqualTo(facts);
    }

    private static List<String> broken(List<String> released) {
        Map<String, Set<String>> current = new HashMap<>();
        return released.stream()
                .filter(line -> {
                    String[] typeAndFact = line.split(" ", 2);
                    return !current.computeIfAbsent(typeAndFact[0], ReleasedApiTest::factsOf)
                            .contains(typeAndFact[1]);
                })
                .toList();
    }

    private static Set<String> factsOf(String type) {
        try {
            return ApiSignatures.of(ApiSignatures.load(type));
        } catch (ClassNotFoundException removed) {
            return Set.of();
        }
    }
}
