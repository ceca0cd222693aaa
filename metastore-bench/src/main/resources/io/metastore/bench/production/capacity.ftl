- members: ${option("members")}; nodes: ${option("nodes")}; data: ${figure("fill-mb")} MB; failed requests: ${figure("failed-requests")}
<#if measured("cgroup-mib")??>
- page cache: within a cgroup limit of ${measured("cgroup-mib")} MiB for all members
</#if>
<#if measured("evictions-per-second")??>
- page cache: the members' files were evicted ${measured("evictions-per-second")} times a second
</#if>
<#if !measured("cgroup-mib", "evictions-per-second")??>
- page cache: not limited
</#if>

| Step | Time, ms | Heartbeat p99, ms | Pod update p99, ms | Read p99, ms | Failed requests |
| --- | --- | --- | --- | --- | --- |
<#list ["fill", "first-compaction", "steady", "compaction", "reboot", "replace", "hash", "backup", "status", "restore", "restored-start"] as step>
<#if measured("${step}-ms", "${step}-errors")??>
| ${step} | ${cells(step, "ms", "heartbeat-p99-ms", "update-p99-ms", "read-p99-ms", "errors")} |
</#if>
</#list>

| Per member after | Disk, MiB | Anonymous memory, MiB | RSS, MiB |
| --- | --- | --- | --- |
<#list ["fill", "steady", "restored"] as step>
<#if measured("${step}-disk-mib")??>
| ${step} | ${measured("${step}-disk-mib")} | ${cells(step, "anonymous-mib", "rss-mib")} |
</#if>
</#list>
