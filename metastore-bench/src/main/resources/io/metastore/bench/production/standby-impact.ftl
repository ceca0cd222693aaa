- members: ${option("source-members")} of etcd, ${option("members")} of the standby
- load: ${option("rate")} writes per second on top of ${option("megabytes")} MB, with a backlog of ${option("backlog")}

| Phase | Duration, ms | Put p50, ms | Put p99, ms | Put max, ms |
| --- | --- | --- | --- | --- |
<#list ["idle", "snapshot", "seed", "verify", "resume", "reverify"] as phase>
| ${phase} | ${cells(phase, "ms", "put-p50-ms", "put-p99-ms", "put-max-ms")} |
</#list>
