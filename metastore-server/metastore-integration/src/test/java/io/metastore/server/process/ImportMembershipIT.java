package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares {@code check-import} with etcd's own member list after random membership changes. {@code -Dimport.etcds} lists
 * the paths of other etcd binaries, and {@code -Dimport.histories} sets the number of seeds.
 */
@Timeout(300)
class ImportMembershipIT {
    static Stream<Arguments> histories() {
        long seed = Long.getLong("seed", new Random().nextInt());
        return LongStream.range(seed, seed + Integer.getInteger("import.histories", 1))
                .boxed()
                .flatMap(each -> Stream.of(
                                System.getProperty("import.etcds", "3.4,3.7").split(","))
                        .map(etcd -> Arguments.of(etcd, each)));
    }

    @ParameterizedTest(name = "etcd {0}, seed {1}")
    @MethodSource("histories")
    void everyDirectoryYieldsEtcdsMemberList(String source, long seed, @TempDir Path directory) throws Exception {
        System.out.println("etcd " + source + ", seed " + seed);
        Program etcd = switch (source) {
            case "3.4" -> Binaries.oldEtcd();
            case "3.7" -> Binaries.etcd();
            default -> Program.of("etcd", Path.of(source));
        };
        try (var history =
                new EtcdMembershipHistory(etcd, directory, new Random(new SplittableRandom(seed).nextLong()))) {
            history.run(16);
            List<String> expected = history.memberList();

            Set<String> outputs = new HashSet<>();
            for (ProcessMember member : history.stop()) {
                String output = MigrationIT.check(member).output();
                assertThat(output.lines().skip(1))
                        .as(member.memberName())
                        .containsExactlyInAnyOrderElementsOf(expected);
                outputs.add(output);
            }
            assertThat(outputs).as("one cluster ID").hasSize(1);
        }
    }
}
