<#-- A row is omitted if no server has its figure, and a table if it has no rows. -->
<#macro row label figure>
<#if cells(figure)??>
| ${label} | ${cells(figure)} |
</#if>
</#macro>
<#macro calls figure label>
<@row "${label}: failed calls", "${figure}-errors"/>
<@row "${label}: slowest call of the median change, ms", "${figure}-slowest-ms"/>
<@row "${label}: slowest call of all changes, ms", "${figure}-max-ms"/>
</#macro>
<#macro light phase>
<@row "${phase}: update p99, ms", "${phase}-update-p99-ms"/>
<@row "${phase}: read p99, ms", "${phase}-read-p99-ms"/>
<@row "${phase}: failed updates and reads", "${phase}-light-errors"/>
</#macro>
<#macro beside phase>
<@light phase/>
<@row "${phase}: duration of the heavy work, ms", "${phase}-ms"/>
</#macro>
<#macro bulk phase>
<@beside phase/>
<@row "${phase}: failed bulk writes", "${phase}-errors"/>
<@row "${phase}: bytes written per byte of data", "${phase}-write-amplification"/>
</#macro>
${header("Lower is better")}
<@row "Update p50, ms", "update-p50-ms"/>
<@row "Update p99, ms", "update-p99-ms"/>
<@row "Read p99, ms", "read-p99-ms"/>
<@row "CPU per member, steady, millicores", "steady-millicores"/>
<@row "CPU per member, idle, millicores", "idle-millicores"/>
<@row "RSS per member, steady, MiB", "steady-rss-mib"/>
<@row "Loading the objects, ms", "load-ms"/>
<@row "List of all objects, ms", "next-lists-ms"/>
<@row "Restart of a member, ms", "restart-ms"/>
<@row "Update p99 in a rolling restart, ms", "restart-update-p99-ms"/>
<@row "Outage after the leader is killed, ms", "failover-ms"/>
<@row "Peak updates per second (higher is better)", "peak-updates-per-s"/>

${header("During the warm-up")}
<@row "Calls in the first second of load (higher is better)", "first-calls-per-s"/>
<@row "CPU per member during the warm-up, millicores", "age-millicores"/>
<@row "Update p99 during the warm-up, ms", "age-update-p99-ms"/>
<@row "Read p99 during the warm-up, ms", "age-read-p99-ms"/>

${header("After the warm-up")}
<@row "Update p50, warm, ms", "warm-update-p50-ms"/>
<@row "Update p99, warm, ms", "warm-update-p99-ms"/>
<@row "Read p50, warm, ms", "warm-read-p50-ms"/>
<@row "Read p99, warm, ms", "warm-read-p99-ms"/>
<@row "CPU per member, warm, millicores", "warm-millicores"/>
<@row "RSS per member, warm, MiB", "warm-rss-mib"/>

${header("On a crowded machine")}
<@row "Update p50, crowded, ms", "crowded-update-p50-ms"/>
<@row "Update p99, crowded, ms", "crowded-update-p99-ms"/>
<@row "Read p50, crowded, ms", "crowded-read-p50-ms"/>
<@row "Read p99, crowded, ms", "crowded-read-p99-ms"/>
<@row "Slowest call, crowded, ms", "crowded-max-ms"/>
<@row "Failed calls, crowded", "crowded-errors"/>
<@row "Elections, crowded", "crowded-elections"/>

${header("A leader with a slow disk")}
<#list ["follower", "leader"] as member>
<@row "Through the ${member}: update p50, ms", "slow-disk-${member}-update-p50-ms"/>
<@row "Through the ${member}: update p99, ms", "slow-disk-${member}-update-p99-ms"/>
<@row "Through the ${member}: read p50, ms", "slow-disk-${member}-read-p50-ms"/>
<@row "Through the ${member}: read p99, ms", "slow-disk-${member}-read-p99-ms"/>
<@row "Through the ${member}: failed calls", "slow-disk-${member}-errors"/>
</#list>
<@row "Elections, slow disk", "slow-disk-elections"/>

${header("Other figures")}
<@row "Start of a new cluster, ms", "bootstrap-ms"/>
<@row "RSS per member, idle, MiB", "idle-rss-mib"/>
<@row "Read p50, ms", "read-p50-ms"/>
<@row "Update p99.9, ms", "update-p999-ms"/>
<@row "Read p99.9, ms", "read-p999-ms"/>
<@row "Slowest update, ms", "update-max-ms"/>
<@row "Slowest read, ms", "read-max-ms"/>
<@row "First list, ms", "first-list-ms"/>
<@row "New connection and one read, ms", "connect-ms"/>
<@row "Failed updates in a rolling restart", "restart-update-errors"/>

${header("Leader changes")}
<@calls "leader-kill", "leader-kill"/>
<@calls "leader-freeze", "leader-freeze"/>
<@calls "leader-stop", "leader-stop"/>
<@calls "leader-stop-balanced", "leader-stop, clients of all members"/>
<@calls "move-leader", "move-leader"/>

${header("Beside a heavy client")}
<#list ["scans", "lists", "writes"] as phase>
<@light phase/>
<@row "${phase}: heavy requests per second (higher is better)", "${phase}-per-s"/>
</#list>
<@beside "reconnect"/>
<@beside "snapshot"/>
<@beside "revoke"/>
<@beside "delete"/>

${header("Overload")}
<@row "Peak updates per second (higher is better)", "overload-peak-per-s"/>
<@row "Offered load, % of the peak", "overload-offered-percent"/>
<@row "Updates within their deadline, % of the peak (higher is better)", "overload-goodput-percent"/>
<@row "Leases lost", "overload-leases-lost"/>
<@row "Elections", "overload-elections"/>
<@row "Update p99 5 s afterwards, ms", "overload-after-update-p99-ms"/>
<@row "Read p99 5 s afterwards, ms", "overload-after-read-p99-ms"/>
<@row "Failed requests 5 s afterwards", "overload-after-errors"/>

${header("Large stores")}
<@bulk "fill"/>
<@row "Disk per member, MiB", "footprint-disk-mib"/>
<@row "Anonymous memory per member, MiB", "footprint-anonymous-mib"/>
<@row "RSS per member, MiB", "footprint-rss-mib"/>
<@beside "walk"/>
<@beside "keys"/>
<@beside "hash"/>
<@row "Compaction of ten revisions, ms", "small-compaction-ms"/>
<@row "Its reads per member, without mapped files, MiB", "small-compaction-read-mib"/>
<@row "Failed hashes and backups amid compactions", "hash-amid-compactions-errors"/>
<@beside "reboot"/>
<@bulk "churn"/>
<@beside "replace"/>
