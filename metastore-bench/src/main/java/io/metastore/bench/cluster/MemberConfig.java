package io.metastore.bench.cluster;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The cluster flags of one member.
 *
 * @param initialCluster all members, including this one
 */
public record MemberConfig(String name, Ports ports, String initialCluster) {

    /** Configures the initial members of a cluster. */
    static List<MemberConfig> initialMembers(List<Ports> all) {
        String initialCluster = IntStream.range(0, all.size())
                .mapToObj(i -> "m" + (i + 1) + "=" + all.get(i).peerUrl())
                .collect(Collectors.joining(","));
        return IntStream.range(0, all.size())
                .mapToObj(i -> new MemberConfig("m" + (i + 1), all.get(i), initialCluster))
                .toList();
    }
}
