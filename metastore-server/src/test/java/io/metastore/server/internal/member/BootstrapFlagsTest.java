package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A cluster was founded as a, b and c, at hosts of those names, with the token "prod". */
class BootstrapFlagsTest {
    private static final String FOUNDED = "a=http://a:1,b=http://b:1,c=http://c:1";

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "the same flags            | c | a=http://a:1,b=http://b:1,c=http://c:1 | prod         | false | true",
                "a later member            | d | a=http://a:1,d=http://d:1              | prod         | false | true",
                "no token                  | d | a=http://a:1,d=http://d:1              | etcd-cluster | false | true",
                "an address for a name     | d | a=http://10.0.0.1:1,d=http://d:1       | prod         | false | true",
                "names from DNS discovery  | d | a:1=http://a:1,d=http://d:1            | prod         | false | true",
                "another token             | d | a=http://a:1,d=http://d:1              | test         | false | false",
                "another token, but added  | d | a=http://a:1,d=http://d:1              | test         | true  | true",
                "another namespace         | d | a=http://a.other:1,d=http://d:1        | prod         | false | false",
                "another name at a's URL   | d | x=http://a:1,d=http://d:1              | prod         | false | false",
                "only its address is known | c | x=http://x:1,c=http://c:1              | prod         | false | false"
            })
    void serverRecognizesOnlyTheClusterOfItsFlags(
            String scenario, String name, String list, String token, boolean added, boolean recognized)
            throws ConfigException {
        BootstrapFlags founder = flags("a", FOUNDED, "prod");
        BootstrapFlags server = flags(name, list, token);
        List<Member> members = new ArrayList<>(founder.initial());
        if (added) {
            members.add(new Member(9, "", server.self().peerUrls(), List.of(), true));
        }
        MemberReport report = MemberReport.of(founder.describe(founder.self().id(), List.of())
                .setClusterId(founder.clusterId())
                .addAllMembers(MemberReport.encode(members))
                .build());
        URI contact = MemberLists.urlsOf(server.otherInitialMembers()).get(0);

        assertThat(server.describes(contact, report)).isEqualTo(recognized);
    }

    private static BootstrapFlags flags(String name, String list, String token) throws ConfigException {
        InitialCluster cluster = InitialCluster.of(list, token);
        return BootstrapFlags.of(name, cluster.requireMember(name), cluster, true, false, false, true, () -> false);
    }
}
