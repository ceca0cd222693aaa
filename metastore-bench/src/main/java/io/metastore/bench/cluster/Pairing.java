package io.metastore.bench.cluster;

import java.util.List;

/** Who is measured against whom. */
public enum Pairing {
    /** Real baseline, then ours. */
    ETCD_AND_OURS {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain(baseline(launcher).name(), baseline(launcher)),
                    new ServerSetup.Plain("ours", ours(launcher)));
        }
    },
    /** Both over TLS, with one certificate. */
    OVER_TLS {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            ServerCertificate certificate =
                    ServerCertificate.make(launcher.dir().resolve("tls"));
            return List.of(
                    new ServerSetup.Plain(
                            baseline(launcher).name(), baseline(launcher).over(certificate)),
                    new ServerSetup.Plain("ours", ours(launcher).over(certificate)));
        }
    },
    /** Ours twice: how far the ratio is from 1 is the error of the method. */
    OURS_AND_OURS {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)), new ServerSetup.Plain("ours again", ours(launcher)));
        }
    },
    /** Ours, then ours with auth on. */
    OURS_AND_AUTH {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    AuthServerSetup.of("ours with auth", ours(launcher)));
        }
    },
    /** Etcd, then baseline with auth on. */
    ETCD_AND_AUTH {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain(baseline(launcher).name(), baseline(launcher)),
                    AuthServerSetup.of(baseline(launcher).name() + " with auth", baseline(launcher)));
        }
    },
    /** Ours, then ours with an audit log on the same disk. */
    OURS_AND_AUDIT {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    AuditServerSetup.of(
                            "ours with audit", ours(launcher), launcher.dir().resolve("audit.log")));
        }
    },
    /** Ours, then ours with the metrics that are not there by default: how long each call takes. */
    OURS_AND_METRICS {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    new ServerSetup.Plain("ours with metrics", ours(launcher).with("--metrics=extensive")));
        }
    };

    /** Two, the one that the other is compared with first. */
    public abstract List<ServerSetup> sides(ServerLauncher launcher);

    private static ServerProgram baseline(ServerLauncher launcher) {
        return launcher.programs().get(0);
    }

    private static ServerProgram ours(ServerLauncher launcher) {
        return launcher.programs().get(1);
    }
}
