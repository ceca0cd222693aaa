package io.metastore.server.internal.member.startup;

import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.data.StartException.Kind;
import java.net.URL;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports libraries that the host application has replaced with incompatible versions, before the member writes anything. */
final class DependencyCheck {
    private static final Logger LOG = LoggerFactory.getLogger(DependencyCheck.class);

    static final String GRPC = "grpc-bom 1.86.0";
    static final String NETTY = "netty-bom 4.2.22.Final";
    static final String PROTOBUF = "protobuf-java 4.37.1";
    static final String JRAFT = "jraft-core 1.4.1";
    static final String ROCKSDB = "org.rocksdb:rocksdbjni 11.14.0";

    private static final String REMEDY =
            "Pin these versions, or use io.metastore:metastore-embedded, which relocates its dependencies";

    private DependencyCheck() {}

    /** Probes for what the member uses instead of comparing version numbers, so every compatible version passes. */
    static void run(ServerConfig.StorageEngine engine) throws StartException {
        List<String> needed = new ArrayList<>();
        if (!loads("io.netty.channel.IoHandlerFactory", false)) {
            needed.add(NETTY + found("io.netty.channel.Channel"));
        }
        // Generated code checks the runtime's version in its static initializer.
        if (!loads("io.metastore.api.rpc.ResponseHeader", true)) {
            needed.add(PROTOBUF + found("com.google.protobuf.Message"));
        }
        if (!needed.isEmpty()) {
            throw new StartException(
                    Kind.MISSING_DEPENDENCY,
                    "dependency conflict: MetaStore needs " + String.join(" and ", needed) + ". " + REMEDY,
                    null);
        }
        if (!loads("com.google.protobuf.ZeroByteStringHelper", false)) {
            throw new StartException(
                    Kind.MISSING_DEPENDENCY,
                    "jraft and protobuf share a package, which the module path forbids. Use the class path, or io.metastore:metastore-embedded",
                    null);
        }
        if (engine == ServerConfig.StorageEngine.ROCKSDB && !hasRocksDb()) {
            throw new StartException(Kind.MISSING_DEPENDENCY, rocksDbProblem(), null);
        }
    }

    static boolean hasRocksDb() {
        return loads("org.rocksdb.TablePropertiesCollectorFactory", false);
    }

    /** Explains a conflict that the probes missed. */
    static StartException explain(LinkageError error) {
        String advice = error.toString().contains("rocksdb")
                ? rocksDbProblem()
                : "probable dependency conflict: MetaStore is built for "
                        + String.join(", ", GRPC, NETTY, PROTOBUF, JRAFT) + ". " + REMEDY;
        return new StartException(Kind.MISSING_DEPENDENCY, advice + ". Cause: " + error, error);
    }

    private static String rocksDbProblem() {
        return "on-disk storage needs " + ROCKSDB + found("org.rocksdb.RocksDB")
                + ". Declare that dependency, or use the in-memory engine";
    }

    private static boolean loads(String className, boolean initialize) {
        try {
            Class.forName(className, initialize, DependencyCheck.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException | LinkageError failure) {
            LOG.debug("cannot load {}", className, failure);
            return false;
        }
    }

    private static String found(String className) {
        URL source = DependencyCheck.class.getClassLoader().getResource(className.replace('.', '/') + ".class");
        return " (found " + (source == null ? "none" : source.getPath().replaceFirst(".*/([^/]+\\.jar)!.*", "$1"))
                + ")";
    }
}
