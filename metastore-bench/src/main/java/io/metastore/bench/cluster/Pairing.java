package io.metastore.bench.cluster;

import java.util.List;

/** The two server setups that a suite compares. The baseline is etcd or another MetaStore build. */
public enum Pairing {
    /** The baseline and MetaStore. */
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
    /** MetaStore twice. The ratio's distance from 1 is the measurement error. */
    OURS_AND_OURS {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)), new ServerSetup.Plain("ours again", ours(launcher)));
        }
    },
    /** MetaStore without and with auth. */
    OURS_AND_AUTH {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    AuthServerSetup.of("ours with auth", ours(launcher)));
        }
    },
    /** The baseline without and with auth. */
    ETCD_AND_AUTH {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain(baseline(launcher).name(), baseline(launcher)),
                    AuthServerSetup.of(baseline(launcher).name() + " with auth", baseline(launcher)));
        }
    },
    /** MetaStore without and with an audit log on the same disk. */
    OURS_AND_AUDIT {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    AuditServerSetup.of(
                            "ours with audit", ours(launcher), launcher.dir().resolve("audit.log")));
        }
    },
    /** MetaStore without and with a continuous backup on the same disk. */
    OURS_AND_BACKUP {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    BackupServerSetup.of(
                            "ours with backup", ours(launcher), launcher.dir().resolve("backup")));
        }
    },
    /** MetaStore without and with per-call latency metrics. */
    OURS_AND_METRICS {
        @Override
        public List<ServerSetup> sides(ServerLauncher launcher) {
            return List.of(
                    new ServerSetup.Plain("ours", ours(launcher)),
                    new ServerSetup.Plain("ours with metrics", ours(launcher).with("--metrics=extensive")));
        }
    };

    /** Returns the two setups, the ratio's denominator first. */
    public abstract List<ServerSetup> sides(ServerLauncher launcher);

    private static ServerProgram baseline(ServerLauncher launcher) {
        return launcher.programs().get(0);
    }

    private static ServerProgram ours(ServerLauncher launcher) {
        return launcher.programs().get(1);
    }
}
