package io.metastore.bench.cluster;

import io.metastore.bench.cluster.ServerSetup.Plain;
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
        ServerSetup baseline = new Plain(other.name(), other);
        ServerSetup ours = new Plain("ours", metastore);
        Path dir = launcher.dir();
        return switch (this) {
            case ETCD_AND_OURS -> List.of(baseline, ours);
            case OVER_TLS -> {
                ServerCertificate tls = ServerCertificate.make(dir.resolve("tls"));
                yield List.of(new Plain(other.name(), other.over(tls)), new Plain("ours", metastore.over(tls)));
            }
            case OURS_AND_OURS -> List.of(ours, new Plain("ours again", metastore));
            case OURS_AND_AUTH -> List.of(ours, AuthServerSetup.of("ours with auth", metastore));
            case ETCD_AND_AUTH -> List.of(baseline, AuthServerSetup.of(other.name() + " with auth", other));
            case OURS_AND_AUDIT ->
                List.of(ours, AuditServerSetup.of("ours with audit", metastore, dir.resolve("audit.log")));
            case OURS_AND_BACKUP ->
                List.of(ours, BackupServerSetup.of("ours with backup", metastore, dir.resolve("backup")));
            case OURS_AND_METRICS ->
                List.of(ours, new Plain("ours with metrics", metastore.with("--metrics=extensive")));
        };
    }
}
