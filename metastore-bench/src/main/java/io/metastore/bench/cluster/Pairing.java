package io.metastore.bench.cluster;

import static io.metastore.bench.cluster.ServerSetup.plain;

import java.nio.file.Path;
import java.util.List;

/** The two server setups that a suite compares. The baseline is etcd or another MetaStore build. */
public enum Pairing {
    /** The baseline and MetaStore. */
    ETCD_AND_OURS,
    /** Both over TLS, with one certificate. */
    OVER_TLS,
    /** MetaStore twice. The ratio's distance from 1 is the measurement error. */
    OURS_AND_OURS,
    /** MetaStore without and with auth. */
    OURS_AND_AUTH,
    /** The baseline without and with auth. */
    ETCD_AND_AUTH,
    /** MetaStore without and with an audit log on the same disk. */
    OURS_AND_AUDIT,
    /** MetaStore without and with a continuous backup on the same disk. */
    OURS_AND_BACKUP,
    /** MetaStore without and with per-call latency metrics. */
    OURS_AND_METRICS;

    /** Returns the two setups, the ratio's denominator first. */
    public List<ServerSetup> sides(ServerLauncher launcher) {
        ServerProgram other = launcher.programs().get(0);
        ServerProgram metastore = launcher.programs().get(1);
        ServerSetup baseline = plain(other.name(), other);
        ServerSetup ours = plain("ours", metastore);
        Path dir = launcher.dir();
        return switch (this) {
            case ETCD_AND_OURS -> List.of(baseline, ours);
            case OVER_TLS -> {
                ServerCertificate tls = ServerCertificate.make(dir.resolve("tls"));
                yield List.of(plain(other.name(), other.over(tls)), plain("ours", metastore.over(tls)));
            }
            case OURS_AND_OURS -> List.of(ours, plain("ours again", metastore));
            case OURS_AND_AUTH -> List.of(ours, ours.withAuth());
            case ETCD_AND_AUTH -> List.of(baseline, baseline.withAuth());
            case OURS_AND_AUDIT -> List.of(ours, ours.withAudit(dir.resolve("audit.log")));
            case OURS_AND_BACKUP -> List.of(ours, ours.withBackup(dir.resolve("backup")));
            case OURS_AND_METRICS -> List.of(ours, plain("ours with metrics", metastore.with("--metrics=extensive")));
        };
    }
}
