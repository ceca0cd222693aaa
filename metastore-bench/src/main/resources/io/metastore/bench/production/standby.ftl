- members: ${option("source-members")} of etcd, ${option("members")} of the standby
- load: ${option("rate")} writes per second on top of ${option("megabytes")} MB
- put p99 on etcd, ms: ${figure("put-p99-ms")}
- CPU per standby member, millicores: ${figure("standby-millicores")}

| Until second | Writes/s | Lag p50, ms | Lag p99, ms | Lag max, ms | Anonymous memory, MiB |
| --- | --- | --- | --- | --- | --- |
<#list 1..10 as n>
| ${tenths("seconds", n)} | ${cells("window-${n}", "writes-per-s", "lag-p50-ms", "lag-p99-ms", "lag-max-ms", "anon-mib")} |
</#list>
| Whole run | ${cells("all", "writes-per-s", "lag-p50-ms", "lag-p99-ms", "lag-max-ms", "anon-mib")} |
