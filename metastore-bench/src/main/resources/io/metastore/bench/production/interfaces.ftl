<#-- A row is omitted if no server has its figure. -->
<#macro rows names suffix>
<#list names as name>
<#if cells(name + suffix)??>
| `${name}` | ${cells(name + suffix)} |
</#if>
</#list>
</#macro>
${header("Calls per second")}
<@rows ["json-get", "json-put", "json-list", "json-20-watches"], "-per-s"/>
<@rows ["metrics", "readyz", "status", "connect"], "-per-s"/>
<@rows ["renew-once", "json-lock", "watch-open-close", "stm-transfer"], "-per-s"/>
<@rows ["large-get", "large-put"], "-per-s"/>
<@rows ["list-pages", "list-keys", "hash", "snapshot", "txn-100-gets", "fill-and-revoke"], "-per-s"/>

${header("Peak RSS, MiB")}
<@rows ["gateway", "probes", "coordination", "large-values", "bulk"], "-peak-rss-mib"/>
