<#-- The performance report, in Markdown, with the headings of axfor/MetaStore's report. -->
<#-- MarkdownReport.java defines the functions, and Figure.java the figures. -->
<#-- The best results that axfor/MetaStore published, as memory / RocksDB. -->
<#assign W1 = "1,014.59 / 372.68">
<#assign W2 = "453 / 173">
<#assign W3 = "6,476 / 4,921">
<#assign W4 = "none: did not complete in 20 minutes">
<#assign W5 = "none; its pass threshold was 150">
<#assign W6 = "54, for 100 revisions (RocksDB)">
<#assign RESTART = "2.50 / 0.80">
<#assign P99 = "p99_us*0.001">
<#assign CPU = "server_cpu_seconds*1e6/count">
<#assign RSS = "server_rss_bytes/1048576">
<#macro header>

|  | MetaStore | etcd | MetaStore / etcd | best published (Go): memory / RocksDB |
| --- | --- | --- | --- | --- |
</#macro>
<#macro cost row>
| Server CPU per operation, µs | ${compare(row, CPU)} | – |
| Written to disk per operation, bytes | ${compare(row, "disk_written_bytes/count")} | – |
| Disk flushes per operation | ${compare(row, "disk_flushes/count")} | – |
| Resident memory afterwards, MiB | ${compare(row, RSS)} | – |
</#macro>
<#macro latency row published>
| Average latency, ms | ${compare(row, "mean_us*0.001")} | ${published} |
| P50, ms | ${compare(row, "p50_us*0.001")} | – |
| P99, ms | ${compare(row, P99)} | – |
| P99.9, ms | ${compare(row, "p999_us*0.001")} | – |
<@cost row/>
</#macro>
<#macro results row unit publishedRate publishedMean>
<@header/>
| Successful operations | ${compare(row, "count")} | – |
| Failed operations | ${compare(row, "errors")} | – |
| Throughput, ${unit} | ${compare(row, "per_second")} | ${publishedRate} |
| Test duration, s | ${compare(row, "seconds")} | – |
<@latency row, publishedMean/>
</#macro>
<#macro analysis row>

**Analysis:**
<#if worstErrors(row)??>
- MetaStore errors in the worst round of `${row}`: ${worstErrors(row)}
<#else>
- Not measured: ${whyMissing("metastore", row)}
</#if>
<#if ratio(row, "per_second")??>
- Throughput in `${row}`, MetaStore / etcd: ${ratio(row, "per_second")}
</#if>
<#if ratio(row, "p99_us")??>
- P99 in `${row}`, MetaStore / etcd: ${ratio(row, "p99_us")}
</#if>
</#macro>
<#macro chart name title>

<#if hasChart(name)??>
![${title}](performance-report/${name}.png)
<#else>
No chart of ${title}: too few figures were recorded.
</#if>
</#macro>
# MetaStore Performance Test Report

**Date**: ${fact("date")}  
**Version**: ${version()}  
**Test Duration**: ${fact("duration")}  
**Test Environment**: ${fact("machine")}; client and servers share the machine  
<#if recorded("profile", "quick")??>
**Profile**: quick, with few rounds and short windows
<#else>
**Profile**: ${recorded("profile")}
</#if>

---

## Executive Summary

This report measures warmed-up servers without TLS, mostly one member at saturation through a low-overhead client.
Its ratios do not apply to a cold or lightly loaded cluster, where etcd can be faster and use less CPU:
see the production results in `docs/benchmarks.md`. It covers:
- **Large-scale load testing** with 50 and 100 concurrent clients
- **Sustained load testing**, at full speed and at a fixed rate
- **Mixed workload testing** in three variants
- **Watch scalability** up to 10,000 concurrent watchers
- **Transaction throughput**, compaction and restart
- **Detailed micro-benchmarks** for all core operations

| workload | MetaStore | etcd | MetaStore / etcd | best published (Go): memory / RocksDB |
| --- | --- | --- | --- | --- |
| Large-scale load, PUT+GET pairs/s | ${compare("w1", "per_second")} | ${W1} |
| The same through jetcd, pairs/s | ${compare("w1-jetcd", "per_second")} | ${W1} |
| Sustained load, PUT/s | ${compare("w2", "per_second")} | ${W2} |
| Mixed workload, exact, op/s | ${compare("w3-exact", "per_second")} | ${W3} |
| Mixed workload, capped, op/s | ${compare("w3-capped", "per_second")} | ${W3} |
| 100 watchers, events/s | ${compare("w4-100", "per_second")} | ${W4} |
| Transactions, txn/s | ${compare("w5", "per_second")} | ${W5} |
| Compaction of the overwrites, ms | ${compare("w6", "compact:mean_us*0.001")} | ${W6} |
| Restart with 10,000 keys to first read, s | ${compare("restart", "restart_first_get_s")} | ${RESTART} |

<#if compared("per_second")??>
**Key Finding**: the ratio to etcd depends on the client.
<#if ownClientRange()??>
- Through this module's minimal HTTP/2 client, MetaStore's throughput was ${ownClientRange()}. In ${briefRows()} of those rows, a round lasts at most one second.
</#if>
<#if jetcdRange()??>
- Through jetcd, which uses more CPU on the same cores, it was ${jetcdRange()}.
</#if>
<#else>
**Key Finding**: this run has no throughput comparison with etcd.
</#if>
<#if disturbedRows()??>

This finding and the other summaries omit each row in which etcd's own rounds differ by more than a factor of ${disturbanceFactor()}, because the
machine was disturbed. The tables show those rows. Their throughput ratios are: ${disturbedRows()}.
</#if>

Both servers fsync every write before they acknowledge it. A figure is the median of its rounds, with the
minimum and maximum in brackets; a row with one round has no brackets. A ratio is MetaStore's figure
divided by etcd's in the same round. *Test Commands* lists each row's rounds and command. The published figures
are those of the Go project axfor/MetaStore. They come from another machine and are for orientation only.

---

## Test Environment

### Hardware/Software
- **Machine**: ${fact("machine")}
- **Disk**: ${fact("disk")}
- **MetaStore**: ${version()}; `${fact("metastore runtime")}`
- **etcd**: ${etcdFact("etcd")!"not measured: no etcd was given"}
- **Storage Engine**: RocksDB with Raft consensus (an append-only log with group commit); the memory engine in the `memory-` rows
- **Test Mode**: on disk, every acknowledged write fsynced, in both servers

### Configuration
- **Raft Configuration**: one member, except under *Three Members*; new data directories
- **Command, MetaStore**: `${fact("metastore command")}`, with flags for the name, data directory and URLs, a quota of 16 GiB, and GC logging
- **Command, etcd**: `${etcdFact("etcd command")!"none"}`, with the same settings
- **Client**: a separate process with a minimal HTTP/2 client on one event loop, except in the jetcd rows; one connection unless the command sets `--conns`
- **Alternation**: the idle server is suspended (SIGSTOP), so that its background work does not affect the other; three-member clusters keep running

---

## Test Methodology

### Test Types

1. **Load Testing**
   - Workers in a closed loop: one operation in flight each
   - Measures throughput, latency (mean, P50, P99, P99.9) and errors; reading a wrong value counts as an error

2. **Sustained Load Testing**
   - Puts for a fixed time, with throughput, latency and CPU recorded per interval
   - Puts at a fixed rate, with latency counted from the scheduled start (no coordinated omission)

3. **Mixed Workload Testing**
   - 40% PUT, 40% GET, 10% RANGE, 10% DELETE, as shares of the workers (`exact`, `capped`) or of the operations (`ratio`)
   - Throughput is also reported per kind, because the fastest kind dominates the sum

4. **Scalability Testing**
   - Watchers on separate keys or on one shared prefix; every event must arrive once and in order
   - Transactions, physical compaction, start and restart

5. **Micro-benchmarks**
   - One kind of operation at a time, by concurrency and value size
   - The same client against both servers; JMH measures allocation on an embedded member

In each round of a row both servers run in turn, and the order reverses every round. Both are warmed up
at the start, and each `single` row begins with an unmeasured round.
Before each row, the keys of earlier rows are deleted and compacted. Resident memory depends on the earlier rows;
the value-size rows are the last on their servers.
<#if exceeds("repeat_seconds", "0")??>
The noisiest row gets more rounds, until each ratio has a standard error of ${targetError()} % or ${maxRounds()} rounds, or a budget of
${recorded("repeat_seconds")} seconds per row is spent.
</#if>
The warm-up lasts ${recorded("warm_up_seconds")} s per MetaStore member. An etcd cluster gets a quarter of that in total, because it has no JIT compiler.
<#if exceeds("pieces", "1")??>
The report was measured in ${exceeds("pieces", "1")} runs with `--resume`. All rounds of a row come from one run.
</#if>
<#if variation()??>

The range of a few consecutive rounds understates the variation between reports.

| rounds | rows | range of a row's throughput ratio, % of its median |
| --- | --- | --- |
${variation()}
</#if>

---

## Test Results

### 1. Large-Scale Load Test

**Test Parameters:**
- Concurrent clients: 50, and 100 in the second table, on one connection
- Operations per client: ${share("1000")} pairs, each a PUT of a new key followed by a GET
- Total operations: ${share("50000")} pairs
- Operation mix: 50% PUT, 50% GET

**Results:**
<@results "w1", "pairs/s", W1, "49.26 / 133.57"/>

With 100 clients:
<@results "w1-100", "pairs/s", "–", "–"/>
<@chart "latency-percentiles", "latency percentiles of pairs"/>
<@analysis "w1"/>

---

### 2. Sustained Load Test

**Test Parameters:**
- Duration: ${duration("w2")!"not measured"}
- Concurrent clients: 20 on one connection, each putting new keys
- Target rate: none in the first table; 100 ops/sec per client in the second
- Total target: 2,000 ops/sec in the second table, open loop

**Results:**
<@results "w2", "PUT/s", W2, "–"/>
| Server CPU, cores | ${compare("w2", "server_cpu_seconds/seconds")} | – |
| Garbage collection: pauses | ${compare("w2", "gc_pauses")} | – |
| Garbage collection: share of the time, % | ${compare("w2", "gc_pause_ms*0.1/seconds")} | – |

At 2,000 ops/sec:
<@results "w2-rate", "PUT/s", "315 / none (throttled)", "–"/>
<@chart "latency-over-time", "P99 latency over time"/>
<@analysis "w2"/>
<#if drift("metastore", "w2")??>
- MetaStore: throughput in the last third of the final round, relative to its first third: ${drift("metastore", "w2")}
</#if>
<#if drift("etcd", "w2")??>
- etcd: throughput in the last third of the final round, relative to its first third: ${drift("etcd", "w2")}
</#if>

---

### 3. Mixed Workload Test

**Test Parameters:**
- Duration: ${duration("w3")!"not measured"}
- Concurrent clients: 30 on one connection
- Workload distribution: 40% PUT, 40% GET, 10% RANGE, 10% DELETE, as shares of the clients
- `exact`: as published, a range reads the whole prefix, which grows with every put: a faster server has more to read
- `capped`: keys are reused, and a range reads at most 1,000 of them
- `ratio`: like `capped`, but each client picks every operation at random with these shares

**Results:**
<#macro mixed mode published>

`${mode}`:
<@header/>
| Total operations | ${compare("w3-${mode}", "count")} | – |
<#list ["put", "get", "delete", "range"] as kind>
| ${upper(kind)}, /s | ${compare("w3-${mode}", "${kind}:per_second")} | – |
</#list>
<#list ["put", "get", "delete", "range"] as kind>
| ${upper(kind)}, P99 ms | ${compare("w3-${mode}", "${kind}:${P99}")} | – |
</#list>
| Errors | ${compare("w3-${mode}", "errors")} | – |
| Throughput, op/s | ${compare("w3-${mode}", "per_second")} | ${published} |
<@cost "w3-${mode}"/>
</#macro>
<@mixed "exact", W3/>
<@mixed "capped", W3/>
<@mixed "ratio", "none"/>
<@analysis "w3-capped"/>
- In the published result (Go), about 96 % of the operations were GETs from a local map

---

### 4. Watch Scalability Test

**Test Parameters:**
- Number of watchers: ${watcherCounts()}; on separate keys or on one shared prefix
- Events per watcher: puts cycle through the keys, and a prefix watcher receives all of them; there is one writer, except in the last table
- Total events: see the tables; all must arrive once and in order, or the row fails

**Results:**
<#macro watch row title>

${title}:
<@header/>
| Events generated | ${compare(row, "events_expected")} | – |
| Events received | ${compare(row, "events_delivered")} | – |
| Event delivery rate, % | ${compare(row, "events_delivered*100/events_expected")} | – |
| Event throughput, /s | ${compare(row, "per_second")} | none: did not complete |
| Put to event P50, ms | ${compare(row, "p50_us*0.001")} | – |
| Put to event P99, ms | ${compare(row, P99)} | – |
| Acknowledgment to event P99, ms | ${compare(row, "ack to event:${P99}")} | – |
| Server CPU per event, µs | ${compare(row, CPU)} | – |
| Resident memory afterwards, MiB | ${compare(row, RSS)} | – |
</#macro>
<#list watchers() as n>
<@watch "w4-${n}", "${grouped(n)} watchers on separate keys"/>
<@watch "w4-prefix-${n}", "${grouped(n)} watchers on one prefix"/>
</#list>
<@watch "w4-busy", "100 watchers on one prefix, each with its own stream, and 50 writers"/>
<@chart "watch-fan-out", "events per second by watchers on one prefix"/>
<@analysis "w4-prefix-${mostWatchers()}"/>
- axfor/MetaStore published no result, because its test did not complete within 20 minutes

---

### 5. Transaction Throughput Test

**Test Parameters:**
- Total transactions: ${share("10000")}, each creating a key that is absent
- Concurrent clients: 10 on one connection
- Transactions per client: ${share("1000")}

**Results:**
<@header/>
| Successful transactions | ${compare("w5", "count")} | – |
| Failed transactions | ${compare("w5", "errors")} | – |
| Throughput, txn/s | ${compare("w5", "per_second")} | ${W5} |
<@latency "w5", "–"/>
<@analysis "w5"/>

---

### 6. Compaction Test

**Test Parameters:**
- ${share("2000")} puts, ${share("2000")} overwrites, a physical compaction and 500 gets
- Concurrent clients: 1

**Results:**
<@header/>
<#list ["put", "overwrite", "get"] as phase>
| Phase ${phase}, /s | ${compare("w6", "${phase}:per_second")} | – |
</#list>
| Compaction, ms | ${compare("w6", "compact:mean_us*0.001")} | ${W6} |
| Errors | ${compare("w6", "errors")} | – |
<@analysis "w6"/>
- The throughput and P99 ratios of `w6` cover its first put phase, not the compaction

---

### 7. Restart Test

**Test Parameters:**
- The first start of a member, and its restart after a clean shutdown with 10,000 keys of 256 bytes

**Results:**
<@header/>
| First start to ready, s | ${compare("restart", "ready_s")} | 0.8 / 1.2 |
| First start to first put, s | ${compare("restart", "first_put_s")} | – |
| Restart to ready, s | ${compare("restart", "restart_ready_s")} | – |
| Restart to first linearizable get, s | ${compare("restart", "restart_first_get_s")} | ${RESTART} |

**Analysis:**
- Times count from the launch of the process, so MetaStore's include JVM startup

---

### 8. Through jetcd

**Test Parameters:**
- The workloads of sections 1 to 5 through etcd's Java client, shared by blocking threads; *Test Commands* gives the durations
- jetcd competes with the server for the same cores, so these rows also measure the client

**Results:**
<#macro jetcd row label published>
| ${label} | ${compare(row, "per_second")} | ${published} |
| P99, ms | ${compare(row, P99)} | – |
</#macro>
<@header/>
<@jetcd "w1-jetcd", "PUT+GET pairs/s, 50 threads", W1/>
| Client CPU per pair, µs | ${compare("w1-jetcd", "client_cpu_seconds*1e6/count")} | – |
| Server CPU per pair, µs | ${compare("w1-jetcd", CPU)} | – |
<@jetcd "w2-jetcd", "PUT/s, 20 threads", W2/>
<@jetcd "w3-jetcd", "Mixed workload, capped, op/s, 30 threads", W3/>
<@jetcd "w4-jetcd", "Events/s, 100 watchers, 1 writer thread", W4/>
<@jetcd "w5-jetcd", "Transactions/s, 10 threads", W5/>

---

### 9. Memory Engine

**Test Parameters:**
- The workloads of sections 1 to 5 on new servers, MetaStore with `--storage-engine=memory`
- The Raft log is still fsynced before each write is acknowledged; etcd runs unchanged

**Results:**
<#macro memory row published>

`${memoryArguments(row)}`:
<@results row, "op/s", published, "–"/>
</#macro>
<@memory "memory-w1", W1/>
<@memory "memory-w2", W2/>
<@memory "memory-w3-capped", W3/>
<@memory "memory-w4-${fewestWatchers()}", W4/>
<@memory "memory-w5", W5/>

---

## Benchmark Results

### Core Operations (Sequential)

One worker on one connection, in a closed loop. Throughput is derived from the mean latency.
RANGE reads 100 keys. TXN creates an absent key. WATCH is the time from a put to its event on an open watch.
LEASE grants a lease, attaches a key and revokes the lease. DELETE's server CPU includes the preceding put.
Memory and Allocs are the bytes and objects that client and server allocate on the heap of one JVM, under JMH.

<#macro core row mean>
<#local why = whyNoJmh()>
<#local bytes = jmh(row, "gc.alloc.rate.norm")!"not measured: ${why}">
<#local objects = jmh(row, "objects")!"not measured: JMH counts bytes">
| ${upper(row)} | MetaStore | ${cells("metastore", row, "1e6/${mean}", "${mean}*0.001", CPU)} | ${bytes} | ${objects} |
|  | etcd | ${cells("etcd", row, "1e6/${mean}", "${mean}*0.001", CPU)} | not measured: JVM only | not measured: JVM only |
</#macro>
| Operation |  | Throughput (ops/sec) | Latency (ms) | Server CPU (µs/op) | Memory (B/op) | Allocs (per op) |
| --- | --- | --- | --- | --- | --- | --- |
<@core "put", "mean_us"/>
<@core "get", "mean_us"/>
<@core "delete", "delete:mean_us"/>
<#list ["range", "txn", "watch", "lease"] as row>
<@core row, "mean_us"/>
</#list>

### Parallel Operations

Eight workers on four connections.

<#macro parallel row sequential label>
| ${label} | MetaStore | ${cells("metastore", row, "per_second")} | ${speedup("metastore", row, sequential)!"–"} | ${cells("metastore", row, P99)} |
|  | etcd | ${cells("etcd", row, "per_second")} | ${speedup("etcd", row, sequential)!"–"} | ${cells("etcd", row, P99)} |
</#macro>
| Operation |  | Throughput (ops/sec) | Speedup vs Sequential | P99 (ms) |
| --- | --- | --- | --- | --- |
<@parallel "put-parallel", "put", "PUT (parallel), shared keys"/>
<@parallel "put-disjoint", "put", "PUT (parallel), separate keys per worker"/>
<@parallel "get-parallel", "get", "GET (parallel)"/>

### Value Size Impact

Eight workers on four connections, with random values. Each writer has 16 keys; the readers share 16. The default request limit is 1.5 MiB.

<#assign CURVE = "Throughput, MetaStore | etcd | ratio | P99 ms, MetaStore | etcd">
| Value Size | PUT ${CURVE} | GET ${CURVE} |
| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
<#list valueSizes() as n>
| ${bytes(n)} | ${point("put-bytes-${n}")} | ${point("get-bytes-${n}")} |
</#list>
<@chart "value-size", "throughput by value size"/>

### Clients

Each client has one operation in flight. The clients use up to 50 connections. Values have 256 bytes; puts use up to 100,000 keys, and gets 1,000.

<#macro curves left right infix>
| Clients | ${upper(left)} ${CURVE} | ${upper(right)} ${CURVE} |
| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
<#list clients() as n>
| ${grouped(n)} | ${point("${left}-${infix}-${n}")} | ${point("${right}-${infix}-${n}")} |
</#list>
</#macro>
<@curves "put", "get", "clients"/>

TXN creates an absent key. LEASE makes three calls: grant, put and revoke.

<@curves "txn", "lease", "clients"/>
<@chart "throughput-clients", "throughput by clients"/>

### Three Members

The same loads on three-member clusters. All members and clients share this machine. Clients call the leader; gets are linearizable. The other cluster keeps running without load.

<@curves "put", "get", "three"/>

| Clients | TXN ${CURVE} |
| --- | --- | --- | --- | --- | --- |
<#list clients() as n>
| ${grouped(n)} | ${point("txn-three-${n}")} |
</#list>

---

## Performance Analysis

<#macro differing figure side>
<#if largest(figure, side)??>
   - ${count(figure, side)} of ${compared(figure)} rows, with the largest differences in ${largest(figure, side)}
<#else>
   - none of the ${compared(figure)!"0"} rows that were measured on both servers
</#if>
</#macro>
### Strengths

1. **Throughput**, MetaStore / etcd, where it is above 1
<@differing "per_second", "above"/>

2. **Latency**, P99 of MetaStore / etcd, where it is below 1
<@differing "p99_us", "below"/>

3. **Server CPU per operation**, MetaStore / etcd, where it is below 1
<@differing CPU, "below"/>

### Areas for Optimization

1. **Throughput**, MetaStore / etcd, where it is below 1
<@differing "per_second", "below"/>

2. **Latency**, P99 of MetaStore / etcd, where it is above 1
<@differing "p99_us", "above"/>

3. **Resident memory** after each row, which depends on the earlier rows
   - ${range(RSS)!"not measured on both servers"}

---

## Comparison with etcd

### Expected Performance Profile

The last two columns quote the report of axfor/MetaStore: its expectation for etcd, and its own result.
The other columns were measured in this run.

<#macro expected row figure label expected published>
| ${label} | ${cells("etcd", row, figure)} | ${cells("metastore", row, figure)} | ${ratio(row, figure)!"–"} | ${expected} | ${published} |
</#macro>
| Metric | etcd | MetaStore | MetaStore / etcd | etcd, as expected by axfor/MetaStore | published (Go) |
| --- | --- | --- | --- | --- | --- |
<@expected "put", "per_second", "Single-key PUT, 1 client", "~2000 ops/sec", "~950 ops/sec"/>
<@expected "put-clients-50", "per_second", "Single-key PUT, 50 clients", "~2000 ops/sec", "~950 ops/sec"/>
<@expected "get", "per_second", "Single-key GET, 1 client", "~3000 ops/sec", "not published"/>
<@expected "get-clients-50", "per_second", "Single-key GET, 50 clients", "~3000 ops/sec", "not published"/>
<@expected "w4-prefix-100", "per_second", "Watch events/s, 100 watchers of one prefix", ">1000 events/sec", "not published"/>
<@expected "w5", "per_second", "Txn throughput", "~500 txn/sec", "not published"/>
<@expected "w1", P99, "P99 latency of PUT+GET pairs, ms", "<100 ms", "~52 ms (mean)"/>

---

## Resource Utilization

<#if recorded("resource_rows")??>
<#assign span = recorded("resource_rows") + " consecutive rows">
<#else>
<#assign span = "the whole run">
</#if>
These figures cover the two single-member servers over ${span}. MetaStore uses RocksDB here; its heap
grows under load and shrinks when the load stops. Peak memory, GC and total CPU include the warm-up.
Disk figures count the I/O of all processes on the device.

### Memory Usage
- Initial memory (RSS after the warm-up), MiB: ${both("%", "resource", "before", "rss_bytes/1048576")}
- Peak memory (RSS), MiB: ${both("%", "resource", "after", "peak_bytes/1048576")}
- Memory growth (RSS change from the warm-up to the last row): ${both("% MiB", "growth", "rss_bytes/1048576")}
- GC pressure: ${both("%", "collections")}

### CPU Usage
- Average CPU: ${both("% cores under sustained load", "spread", "w2", "server_cpu_seconds/seconds")}
- Peak CPU: ${both("% cores in the busiest interval of the last sustained round", "peak", "w2", "server_cores")}
- Total CPU: ${both("% s of CPU time", "resource", "after", "cpu_seconds")}

### Disk I/O
- Write throughput, MiB/s under sustained load: ${both("%", "spread", "w2", "disk_written_bytes/seconds/1048576")}
- Read throughput, MiB/s under sustained load: ${both("%", "spread", "w2", "disk_read_bytes/seconds/1048576")}
- IOPS, writes/s under sustained load: ${both("%", "spread", "w2", "disk_writes/seconds")}; flushes/s: ${both("%", "spread", "w2", "disk_flushes/seconds")}

---

## Test Execution Details

### Test Commands

**The whole report:**
```bash
mvn -q -Pbench -DskipTests package
metastore-bench/bin/metastore-bench report${profileOption()} --etcd /path/to/etcd --metastore /path/to/bin/metastore
```

**Rendered from the recorded figures, without measuring:**
```bash
metastore-bench/bin/metastore-bench report --from docs/performance-report/figures.json.gz
```

**Row by row** (with `--endpoint`, and a new `--key-prefix` for each run that names none):

| row | rounds | command |
| --- | --- | --- |
<#list rows() as row>
<#if command(row)??>
| `${row}` | ${rounds(row)} | `metastore-bench ${command(row)}` |
</#if>
</#list>

**Benchmark Tests:**
```bash
java -jar metastore-bench/target/benchmarks.jar '${jmhArguments()}'
```

### Test Files
- **metastore-bench**, package `workload` - the workloads and single operations
- **metastore-bench**, package `jmh` - micro-benchmarks
- **metastore-bench**, package `report` - this report

---

## Recommendations

### For Production Deployment

1. **Hardware Sizing**
<#if median("put-clients-256", CPU)??>
   - 256 clients reached ${median("put-clients-256", "per_second")} puts per second, at ${median("put-clients-256", CPU)} µs of server CPU each, with the client on the same cores
<#else>
   - Not measured in this run: puts from 256 clients
</#if>
   - Every write waits for an fsync, so a slower disk lowers throughput, most of all with few clients. This run's disk: ${fact("disk")}
   - Every member stores all data: more members add fault tolerance, not write throughput
   - **Recommended**: three members, each with its own disk

2. **Performance Tuning**
   - Give clients several connections: one connection is served by one event loop
   - Send independent writes concurrently, so that they can share one fsync
   - Compact (`--auto-compaction-retention`) as with etcd; defragmentation then frees quota, and does not block requests
   - Use serializable reads where stale data is acceptable: they skip the quorum check

3. **Monitoring**
   - Base latency and throughput alerts on measurements from your own hardware
   - Watch free disk space and resident memory

### For Performance Optimization

*Areas for Optimization* lists the rows, if any, in which etcd did better. These costs follow from the design:

1. **Few clients**: each write pays for its own fsync and thread wake-ups
2. **Large values**: both the Raft log and the storage engine copy each value
3. **Keys beyond the caches**: a read can wait for the disk

---

## What These Figures Do Not Show

- **A network.** Client and server use loopback and compete for the same cores.
- **A production cluster.** Most rows use one member; in the others, three share the cores of one machine.
- **A cold or lightly loaded member.** Except in the restart test, the servers are warmed up first. A new JVM is slower.
- **TLS, authentication, authorization**: off in all rows.
- **A small memory budget**, unless the command under *Configuration* sets one.
- **Large data sets.** The data fits in memory; `metastore-bench scale` measures larger stores.
- **Long runs**, unless the profile is `full`: short windows can hide RocksDB compactions and slow leaks.
- **Your clients.** A gRPC client library uses more CPU than the load client; see *Through jetcd*.
- **Your disk.** With few clients, throughput follows fsync latency, which is low on cached virtual disks.
- **Equal data sizes.** In rows of fixed duration, the faster server holds more data when the next round begins.
- **The Go project on this machine.** Its figures come from another processor, disk and system.

---

## Conclusion

- Rows in which MetaStore had a higher throughput than etcd: ${count("per_second", "above")} of ${compared("per_second")!"0"}
- Rows in which its P99 was lower: ${count("p99_us", "below")} of ${compared("p99_us")!"0"}
- Rows that failed on MetaStore: ${failedRows()}
<#-- The tables omit a failure that follows a successful round. -->
<#list rows() as row>
<#list ["metastore", "etcd"] as server>
<#if failure(server, row)??>
- `${row}` on ${server}: ${failure(server, row)}
</#if>
<#if earlierFailure(server, row)??>
- `${row}` on ${server}, in an earlier attempt: ${earlierFailure(server, row)}
</#if>
</#list>
</#list>

Measure your own workload on your own hardware before you size a cluster.

---

## Appendix A: Raw Test Logs

The counts, percentiles, resource usage and errors of every round.

**Location**: `performance-report/figures.json.gz`, under `rows`

---

## Appendix B: Benchmark Data

JMH's JSON results, without the JVM's path and arguments.

<#if recorded("jmh")??>
**Location**: `performance-report/figures.json.gz`, under `jmh`
<#else>
**Location**: `performance-report/figures.json.gz`, under `jmh` (missing: ${whyNoJmh()})
</#if>

---

*Performance Test Report*
*Generated*: ${fact("date")}
*Version*: ${version()}
*Status*: ${complete()!"incomplete"}, profile ${recorded("profile")}
