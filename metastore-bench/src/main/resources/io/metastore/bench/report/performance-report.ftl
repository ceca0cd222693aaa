<#macro head title>
| ${title} | MetaStore |<#if etcd> etcd | Ratio |</#if>
| --- | --- |<#if etcd> --- | --- |</#if>
</#macro>
<#macro row label scenario figure>
| ${label} | ${report.cells(scenario, figure)} |
</#macro>
<#macro rate label scenario figure="per-s">
<@row label, scenario, figure/>
<@row "Server CPU per operation, µs", scenario, "cpu-us-per-op"/>
</#macro>
<#function ours scenario figure><#return report.text(report.ours(scenario, figure))></#function>
<#assign saturated = [["large-scale load", "W1"], ["jetcd", "W1-jetcd"], ["mixed workload", "W3"], ["three members", "W3-three"], ["watches", "W4"], ["transactions", "W5"],
  ["1 client", "W1-1"], ["1000 clients", "W1-1000"], ["1000 watchers", "W4-1000"]]>
<#assign loads = saturated + [["sustained load", "W2"]]>
<#assign micro = [["PUT", "KvBenchmark.put"], ["GET", "KvBenchmark.get"], ["DELETE", "KvBenchmark.delete"], ["RANGE", "KvBenchmark.range"],
  ["TXN", "KvBenchmark.txn"], ["WATCH", "WatchBenchmark.roundTrip"], ["LEASE", "LeaseBenchmark.cycle"],
  ["parallel PUT", "KvBenchmark.putParallel"], ["parallel GET", "KvBenchmark.getParallel"],
  ["100B PUT", "ValueSizeBenchmark.put-100"], ["100B GET", "ValueSizeBenchmark.get-100"],
  ["1MB PUT", "ValueSizeBenchmark.put-1048576"], ["1MB GET", "ValueSizeBenchmark.get-1048576"]]>
<#assign quick = facts.profile != "full">
# MetaStore Performance Test Report

- **Date**: ${facts.date}
- **Version**: commit ${facts.MetaStore}<#if facts["jmh-commit"] != facts.MetaStore> (JMH: ${facts["jmh-commit"]})</#if><#if etcd>, beside etcd ${facts.etcd}</#if>
- **Test Duration**: ${facts.minutes} minutes<#if quick>, in the quick form: one round, a quarter of each test's size, and a JVM that is not fully warm</#if>

## Executive Summary

This report repeats the performance test report of the Go project [axfor/MetaStore](https://github.com/axfor/MetaStore), "the original", on this Java server. It has the same sections.
The original measured one result, on another machine: 50 clients each put a key and read it, 1,000 times.

| Large-scale load | The original | MetaStore |<#if etcd> etcd | Ratio |</#if>
| --- | --- | --- |<#if etcd> --- | --- |</#if>
| Throughput, pairs/s | 954.44 | ${report.cells("W1", "per-s")} |
| Server CPU per pair, µs | | ${report.cells("W1", "cpu-us-per-op")} |
| Average latency, ms | 52.33 | ${report.cells("W1", "mean-ms")} |
| Peak memory, MiB | | ${report.cells("W1", "peak-rss-mib")} |
| Failed pairs | 0 | ${report.cells("W1", "failures")} |

![Operations per second in each load test](${folder}/throughput.svg)

![Server CPU per operation in each load test](${folder}/cpu.svg)

<#if failures?has_content>
**Operations failed**, so these figures are not valid:

```text
<#list failures as failure>
${failure?replace("\n", " ")}
</#list>
```

</#if>
### Reading the figures

A figure is the median of its rounds, with their minimum and maximum in brackets. A **ratio** is MetaStore's median divided by etcd's.
So MetaStore is better above 1 for throughput, and below 1 for latency, CPU and memory. Where the ranges overlap, the difference may be noise.

The client shares the cores with the server, and so limits the throughput. Server CPU per operation leaves the client out.

## Test Environment

### Hardware/Software

- **OS**: ${facts.os}
- **CPU**: ${facts.cpu}, with ${facts["memory-gib"]} GiB of memory
- **Disk**: appending 4 KiB with an fsync takes ${facts["fsync-ms"]} ms
- **Java**: ${facts.java}; MetaStore runs <#if facts["start-up-cache"] == "true">with<#else>without</#if> its start-up cache
- **Storage Engine**: RocksDB with Raft. Every write is fsynced before its response. The original kept its data in memory.

### Configuration

In the load tests, one member runs on loopback without TLS, with a quota of 8 GiB and <#if facts.flags?has_content>`${facts.flags}`<#else>otherwise default flags</#if>.
The original's limits of 10,000 connections, 5,000 requests and 2,048 MB are not set.

## Test Methodology

Each scenario runs ${facts.rounds} <#if facts.rounds == "1">round<#else>rounds</#if> after a warm-up.<#if etcd> MetaStore and etcd take turns, and their order reverses every round.</#if>
As in the original, a client is a worker with one operation in flight, and all clients share one connection. They call grpc-java's blocking stubs, and all reads are linearizable.

In the load tests, the server is a separate process. A wrong response or a lost event counts as a failure. After each round, its keys are deleted and compacted.

The micro-benchmarks come from JMH. As in the original, the member runs in the client's process, without a quota. Its CPU time therefore includes the client's garbage collection and compilation.<#if etcd> The same benchmarks call etcd in a process of its own.</#if>
JMH does not fork. It measures each new member for ${facts["jmh-seconds"]} s, after half as long a warm-up, so these figures are the noisiest.

## Test Results

### 1. Large-Scale Load Test

An operation is a pair: the PUT of a new key, and a GET of it.

<@head "50 clients"/>
<@row "Successful operations", "W1", "operations"/>
<@row "Failed operations", "W1", "failures"/>
<@row "Test duration, s", "W1", "seconds"/>
<@rate "Throughput, pairs/s", "W1"/>
<@row "Average latency, ms", "W1", "mean-ms"/>
<@row "P99 latency, ms", "W1", "p99-ms"/>
<@rate "Through jetcd: throughput, pairs/s", "W1-jetcd"/>
<@row "Through jetcd: failed operations", "W1-jetcd", "failures"/>

### 2. Sustained Load Test

Each client puts 100 new keys per second, so the target is 2,000 per second. Latency counts from the scheduled start of a put.

<@head "20 clients"/>
<@row "Duration, s", "W2", "seconds"/>
<@row "Total operations", "W2", "operations"/>
<@row "Errors", "W2", "failures"/>
<@rate "Average throughput, ops/s", "W2"/>
<@row "P50 latency, ms", "W2", "p50-ms"/>
<@row "P99 latency, ms", "W2", "p99-ms"/>

### 3. Mixed Workload Test

For ${ours("W3", "seconds")} s, each client sends 40 % PUT, 40 % GET, 10 % RANGE and 10 % DELETE over 1,000 keys. A RANGE returns 100 keys.

<@head "30 clients"/>
<@row "Total operations", "W3", "operations"/>
<@row "PUT", "W3", "put-operations"/>
<@row "GET", "W3", "get-operations"/>
<@row "DELETE", "W3", "delete-operations"/>
<@row "RANGE", "W3", "range-operations"/>
<@row "Errors", "W3", "failures"/>
<@rate "Throughput, ops/s", "W3"/>
<@row "P99 latency, ms", "W3", "p99-ms"/>

### 4. Watch Scalability Test

One client puts the watchers' keys in turn, so each event waits for an fsync of its own.

<@head "100 watchers"/>
<@row "Events generated", "W4", "events-expected"/>
<@row "Events received", "W4", "events"/>
<@row "Event delivery rate, %", "W4", "events-percent"/>
<@rate "Event throughput, events/s", "W4", "events-per-s"/>
<@row "P99 from put to event, ms", "W4", "event-p99-ms"/>

### 5. Transaction Throughput Test

Each transaction checks that a key is absent, and creates it.

<@head "10 clients"/>
<@row "Successful transactions", "W5", "operations"/>
<@row "Failed transactions", "W5", "failures"/>
<@rate "Throughput, txn/s", "W5"/>
<@row "Average latency, ms", "W5", "mean-ms"/>

### 6. Scaling

The original left these two questions open. Each round lasts about ${ours("W1-10", "seconds")} s. The first table runs the large-scale test with other numbers of clients.

<@head "Clients"/>
<#list ["1", "10", "100", "1000"] as clients>
<@row "${clients}: pairs/s", "W1-${clients}", "per-s"/>
</#list>
<@row "1000: P99 latency, ms", "W1-1000", "p99-ms"/>

In the second, one client puts, and every watcher receives every event.

<@head "Watchers"/>
<#list ["10", "100", "1000"] as watchers>
<@row "${watchers}: events/s", "W4-${watchers}", "events-per-s"/>
</#list>
<@row "1000: P99 from put to event, ms", "W4-1000", "event-p99-ms"/>

### 7. Over Time

<#assign repetitions = report.rounds("W1-repeated")>
A new member runs the large-scale test ${repetitions} times without a warm-up, and its store is emptied after each run. A leak would show as memory that keeps growing.

| Run | Pairs/s |<#if etcd> etcd's |</#if> Peak memory, MiB |<#if etcd> etcd's |</#if>
| --- | --- | --- |<#if etcd> --- | --- |</#if>
<#list 1..repetitions as run>
<#if run == 1 || run == 2 || run % 5 == 0>
| ${run} | ${report.round("W1-repeated", "per-s", run)} | ${report.round("W1-repeated", "peak-rss-mib", run)} |
</#if>
</#list>

## Benchmark Results

A failed call aborts JMH, so none failed.

### Core Operations (Sequential)

RANGE reads 100 keys. WATCH creates a watch, puts its key, receives the event and cancels the watch. LEASE grants a lease, attaches a key and revokes the lease.
Latency is the mean. Memory and Allocs count the heap allocations of client and server together, without RocksDB's native memory.

${tables.core()}
### Parallel Operations

Eight threads run the same calls.

${tables.parallel()}
### Value Size Impact

One thread overwrites or reads 16 keys. Their values are random bytes, which do not compress.

${tables.valueSizes()}
## Performance Analysis

<#if etcd>
These lists give ratios, and omit a scenario if the two ranges overlap.

### Strengths

- **More throughput than etcd**: ${report.ratios(saturated + micro, "per-s", true)}.
- **Less CPU per operation in the load tests**: ${report.ratios(loads, "cpu-us-per-op", false)}.
- **A lower P99 latency**: ${report.ratios(loads, "p99-ms", false)}.

### Areas for Optimization

- **Less throughput than etcd**: ${report.ratios(saturated + micro, "per-s", false)}.
- **More CPU per operation**: ${report.ratios(loads + micro, "cpu-us-per-op", true)}.
- **A higher P99 latency**: ${report.ratios(loads, "p99-ms", true)}.
- **More memory**: ${report.ratios(loads, "peak-rss-mib", true)}.

These lists cover only warm members without TLS. MetaStore also loses to etcd in [a new cluster](reference/benchmarks.md#a-new-cluster), in [latency under a light load](reference/benchmarks.md#after-two-minutes), and on [several interfaces](reference/benchmarks.md#interfaces).
<#else>
Strengths and areas for optimization are relative to etcd. Pass `--etcd` to list them.
</#if>

The original's target was 1,000 pairs per second, and it attributed 20 to 30 ms of its latency to Raft. Here a whole sequential PUT takes ${ours("KvBenchmark.put", "mean-ms")} ms.

## Comparison with etcd

The original quoted estimates for etcd.<#if etcd> This report measures it on the same machine.</#if>

| Metric | The original's estimate | MetaStore |<#if etcd> etcd | Ratio |</#if>
| --- | --- | --- |<#if etcd> --- | --- |</#if>
| Single-key PUT, ops/s | ~2,000 | ${report.cells("KvBenchmark.put", "per-s")} |
| Single-key GET, ops/s | ~3,000 | ${report.cells("KvBenchmark.get", "per-s")} |
| Watch events/s | >1,000 | ${report.cells("W4", "events-per-s")} |
| Txn throughput, txn/s | ~500 | ${report.cells("W5", "per-s")} |
| P99 latency of a pair, ms | <100 | ${report.cells("W1", "p99-ms")} |

## Resource Utilization

These figures are from the sustained load test, in which the load is the same for every server. The saturating tests before it have grown MetaStore's heap, which `--memory-budget` would limit.

### Memory Usage

<@head "Resident memory"/>
<@row "Initial memory, before any load, MiB", "start-1", "rss-mib"/>
<@row "Peak memory, MiB", "W2", "peak-rss-mib"/>
<@row "Memory growth rate, MiB/min", "W2", "rss-growth-mib-per-min"/>
<@row "GC pressure: time in pauses, %", "W2", "gc-pause-percent"/>

### CPU Usage

<@head "Cores"/>
<@row "Average CPU", "W2", "cores"/>
<@row "Peak CPU, in one second", "W2", "peak-cores"/>

CPU distribution over MetaStore's busiest threads: ${report.threads("W2", {"metastore-m0-gr": "event loops", "JRaft-LogManage": "Raft log",
  "JRaft-FSMCaller": "apply thread", "C2 CompilerThre": "optimizing compiler"})}.

### Disk I/O

<@head "The whole disk"/>
<@row "Write throughput, MiB/s", "W2", "write-mib-per-s"/>
<@row "Read throughput, MiB/s", "W2", "read-mib-per-s"/>
<@row "IOPS", "W2", "iops"/>
<@row "Fsyncs of the log per second", "W2", "log-fsyncs-per-s"/>

## Test Execution Details

### Test Commands

The report, one load test, and the micro-benchmarks alone:

```sh
metastore-bench/bin/metastore-bench report<#if quick> --quick</#if><#if etcd> --etcd target/etcd/etcd</#if><#if facts["start-up-cache"] == "true"> --metastore target/metastore/bin/metastore</#if>
metastore-bench/bin/metastore-bench workload W1
java -jar metastore-bench/target/benchmarks.jar
```

W1 to W5 are the five load tests, and the sustained one adds `--rate=2000`. The README of `metastore-bench` has the build commands.

### Test Files

In `metastore-bench`, the package `workload` has the load tests, and `jmh` the micro-benchmarks.

## Recommendations

### For Production Deployment

**Hardware sizing.** The original recommends ten or eleven nodes for 10,000 operations per second. More members add no write throughput, because each applies every write, so use three.
Here three members and their client share the ${facts.cpu?keep_before(",")}, under the mixed workload for ${ours("W3-three", "seconds")} s:

<@head "Three members"/>
<@rate "Throughput, ops/s", "W3-three"/>
<@row "Errors", "W3-three", "failures"/>

At that cost, 10,000 operations per second would need ${report.text(report.ours("W3-three", "cpu-us-per-op") / 100)} cores over all three members, before TLS and the original's 20 % of headroom.

| The original recommends | Answer |
| --- | --- |
| At most 800 operations per second per node | Size by the CPU per operation above, and check your own disks with `workload --endpoint`. |
| Reading from followers | Every member serves linearizable reads. Give clients all endpoints. |
| Connection pooling | One event loop serves a connection, so use several on a machine with many cores. |
| Tuning RocksDB's compaction | The defaults follow the memory budget. The `MetaStoreWriteStalls` alert says when they fall short. |
| SSDs | Yes: a sequential write waits for one fsync. `--wal-dir` gives the log its own disk. |
| Alerts on throughput, P99, errors and memory | The package's `monitoring/alerts.yml` has `MetaStoreLowThroughput`, `MetaStoreSlowRequests`, `MetaStoreHighErrorRate` and `MetaStoreMemoryGrowing`. |

### For Performance Optimization

| The original suggests | Answer |
| --- | --- |
| Batching Raft proposals | Built: a log entry holds up to 64 commands. The large-scale test needs ${ours("W1", "log-fsyncs-per-op")} fsyncs per PUT. |
| A faster watch fan-out | Built: each applied batch is posted to the event loops, and a slow watcher reads history without delaying writes. |
| Batching frequent watch events | Built: the responses of an applied batch share one buffer. |
| A cache for hot keys | Built: cached keys are served on the connection's event loop. |
| Linearizable follower reads | Built on ReadIndex, with one round for all waiting reads. |
| Pipelining AppendEntries | Built: SOFAJRaft keeps several requests in flight to each follower. |
| Faster serialization | Built: members exchange plain frames instead of gRPC calls. |
| Cheaper snapshots | Built: a Raft snapshot is a RocksDB checkpoint of hard links. |
| Rust's Raft library | Not adopted: MetaStore stays embeddable in Java, on SOFAJRaft. |
| A custom storage engine | Only for the Raft log. Keys stay in RocksDB. |
| Advanced caching | Built: ranges use indexes that are created on demand. |

## Conclusion

One member completed ${ours("W1", "per-s")} pairs per second<#if etcd>, ${report.ratio("W1", "per-s")} times as many as etcd, with ${report.ratio("W1", "cpu-us-per-op")} of its CPU per pair</#if>.
<#if failures?has_content>Operations failed; see the summary.<#else>No operation failed, and no event was lost.</#if>

This report gives no readiness score, because a benchmark cannot show readiness. It measures neither a new JVM, which is slower, nor TLS, a real network or a large store.

## Appendix A: Raw Test Logs

The command prints every run as it completes, and writes JMH's own output to `target/jmh.log`.

## Appendix B: Benchmark Data

[`figures.json`](${folder}/figures.json) has every round of every figure. `report --from` writes this page again from that file.
