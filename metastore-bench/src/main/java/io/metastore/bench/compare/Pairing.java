package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerCertificate;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import java.util.List;

/** Who is measured against whom. */
enum Pairing {
    /** Real etcd, then ours. */
    ETCD_AND_OURS {
        @Override
        List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("etcd", etcd(launcher)), new ServerSetup.Plain("ours", ours(launcher)));
        }
    },
    /** Both over TLS, with one certificate. */
    OVER_TLS {
        @Override
        List<ServerSetup> sides(ServerLauncher launcher) {
            ServerCertificate certificate =
                    ServerCertificate.make(launcher.dir().resolve("tls"));
            return List.of(
                    new ServerSetup.Plain("etcd", etcd(launcher).over(certificate)),
                    new ServerSetup.Plain("ours", ours(launcher).over(certificate)));
        }
    },
    /** Ours twice: how far the ratio is from 1 is the error of the method. */
    OURS_AND_OURS {
        @Override
        List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)), new ServerSetup.Plain("ours again", ours(launcher)));
        }
    },
    /** Ours, then ours with auth on. */
    OURS_AND_AUTH {
        @Override
        List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    AuthServerSetup.of("ours with auth", ours(launcher)));
        }
    },
    /** Etcd, then etcd with auth on. */
    ETCD_AND_AUTH {
        @Override
        List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("etcd", etcd(launcher)),
                    AuthServerSetup.of("etcd with auth", etcd(launcher)));
        }
    },
    /** Ours, then ours with an audit log on the same disk. */
    OURS_AND_AUDIT {
        @Override
        List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    AuditServerSetup.of(
                            "ours with audit", ours(launcher), launcher.dir().resolve("audit.log")));
        }
    },
    /** Ours, then ours with the metrics that are not there by default: how long each call takes. */
    OURS_AND_METRICS {
        @Override
        List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    new ServerSetup.Plain("ours with metrics", ours(launcher).with("--metrics=extensive")));
        }
    };

    /** Two, the one that the other is compared with first. */
    abstract List<ServerSetup> sides(ServerLauncher launcher);

    private static ServerProgram etcd(ServerLauncher launcher) {
        return launcher.programs().get(0);
    }

    private static ServerProgram ours(ServerLauncher launcher) {
        return launcher.programs().get(1);
    }
}
