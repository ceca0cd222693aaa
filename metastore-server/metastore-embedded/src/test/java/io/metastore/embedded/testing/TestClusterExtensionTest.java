package io.metastore.embedded.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.MetaStoreClient;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

class TestClusterExtensionTest {
    private static final Set<Path> DIRECTORIES = ConcurrentHashMap.newKeySet();

    private static void assertEmptyThenWrite(TestCluster cluster) {
        DIRECTORIES.add(cluster.leader().dataDir());
        assertThat(cluster.client().putIfAbsent("k", "v")).isTrue();
    }

    @AfterAll
    static void clustersOfNestedClassesAreDeleted() {
        assertThat(DIRECTORIES)
                .allSatisfy(directory -> assertThat(directory.getParent()).doesNotExist());
    }

    @Nested
    @MetaStoreTest
    class Sequential {
        private static TestCluster shared;

        @BeforeAll
        static void remember(TestCluster cluster) {
            shared = cluster;
        }

        @RepeatedTest(2)
        void sharesAWipedCluster(TestCluster cluster) {
            assertThat(cluster).isSameAs(shared);
            assertEmptyThenWrite(cluster);
        }

        @Nested
        class Inner {
            @Test
            void usesTheClusterOfTheEnclosingClass(TestCluster cluster) {
                sharesAWipedCluster(cluster);
            }
        }
    }

    @Nested
    @MetaStoreTest
    @Execution(ExecutionMode.CONCURRENT)
    class Concurrent {
        private static final Set<TestCluster> SEEN = ConcurrentHashMap.newKeySet();
        private final TestCluster ofConstructor;

        Concurrent(TestCluster cluster) {
            ofConstructor = cluster;
        }

        @RepeatedTest(4)
        void getsItsOwnCluster(TestCluster cluster) {
            assertThat(SEEN.add(cluster)).isTrue();
            assertThat(cluster).isSameAs(ofConstructor);
            assertEmptyThenWrite(cluster);
        }
    }

    @Nested
    @MetaStoreTest(isolate = false)
    @Execution(ExecutionMode.CONCURRENT)
    class NotIsolated {
        @BeforeAll
        static void seed(TestCluster cluster) {
            assertEmptyThenWrite(cluster);
        }

        @RepeatedTest(2)
        void keepsTheData(MetaStoreClient client) {
            assertThat(client.get("k")).isPresent();
        }
    }
}
