# Prometheus alert rules. Scrape each cluster as one job whose name contains "metastore".
# Each runbook_url is relative to the source tree. Prefix it with the address of your copy of the manual.
# A selector with __name__ also matches the name under which an embedded member publishes the series.
groups:
  - name: metastore-availability
    rules:
      - alert: MetaStoreMemberDown
        expr: up{job=~".*metastore.*"} == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: Prometheus cannot scrape the member.
          runbook_url: docs/operations/runbook.md#a-member-is-down

      - alert: MetaStoreMemberMissing
        expr: |
          # A member that missed a removal still reports 1.
          min by (job, server_id) (
            label_replace(etcd_network_known_peers{job=~".*metastore.*"}, "server_id", "$1", "Remote", "(.*)")) == 1
          unless on (job, server_id) etcd_server_id
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The cluster lists this member, but Prometheus has no metrics from it. It may be down and dropped by service discovery.
          runbook_url: docs/operations/runbook.md#a-member-is-down

      - alert: MetaStoreMemberLagging
        expr: |
          # The minimum is an earlier commit index, because members are scraped at different times.
          etcd_server_proposals_applied_total{job=~".*metastore.*"}
          < on (job) group_left () max by (job) (min_over_time(etcd_server_proposals_committed_total[2m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The member has not applied entries that were committed minutes ago. Check its disk and network.
          runbook_url: docs/operations/runbook.md#a-member-is-down

      - alert: MetaStoreClusterDown
        expr: |
          max by (job) (up{job=~".*metastore.*"}) == 0 or absent(up{job=~".*metastore.*"})
          # Service discovery has dropped all members of one cluster, while another cluster remains.
          or (max by (job) (max_over_time(up{job=~".*metastore.*"}[1d])) unless on (job) up{job=~".*metastore.*"})
            and on () up{job=~".*metastore.*"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot scrape any member.
          runbook_url: docs/operations/runbook.md#quorum-loss

      - alert: MetaStoreNoLeader
        expr: etcd_server_has_leader{job=~".*metastore.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The member has no leader. Check its peers and the network.
          runbook_url: docs/operations/runbook.md#quorum-loss

      - alert: MetaStoreFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*metastore.*"}[15m]) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The leader keeps changing. Check the disks, network and CPU.
          runbook_url: docs/operations/runbook.md#slow-or-failing-requests

      - alert: MetaStoreAlarm
        expr: max by (job, instance, alarm_type) (etcd_debugging_server_alarms{job=~".*metastore.*"}) > 0
        labels:
          severity: critical
        annotations:
          summary: An alarm blocks writes. Run etcdctl alarm list.
          runbook_url: docs/operations/runbook.md#an-alarm-is-active

  - name: metastore-requests
    rules:
      - alert: MetaStoreHighErrorRate
        expr: |
          sum by (job, instance) (rate({__name__=~"(metastore_)?grpc_server_handled_total", grpc_service=~"(etcdserverpb|v3.+pb|metastore).+",
            job=~".*metastore.*", grpc_type="unary",
            grpc_code=~"Unknown|Internal|Unavailable|DataLoss|DeadlineExceeded|ResourceExhausted"}[5m]))
          / sum by (job, instance) (rate({__name__=~"(metastore_)?grpc_server_handled_total", grpc_service=~"(etcdserverpb|v3.+pb|metastore).+",
            job=~".*metastore.*", grpc_type="unary"}[5m])) > 0.001
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: More than 0.1% of requests fail with a server error.
          runbook_url: docs/operations/runbook.md#slow-or-failing-requests

      - alert: MetaStoreSlowRequests
        expr: |
          histogram_quantile(0.99, sum by (job, instance, type, le) (
            rate({__name__=~"etcd_server_request_duration_seconds_bucket(s_total)?", job=~".*metastore.*",
              type=~"Range|ReadonlyTxn|Put|DeleteRange|Txn"}[5m]))) > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The P99 latency of key-value requests exceeds 150 ms.
          runbook_url: docs/operations/runbook.md#slow-or-failing-requests

      - alert: MetaStoreLowThroughput
        expr: |
          sum by (job, instance) (rate(etcd_server_request_duration_seconds_count{job=~".*metastore.*"}[5m])) < 1000
          # The rate of the summed durations is the mean number of requests in flight.
          and sum by (job, instance) (rate(etcd_server_request_duration_seconds_sum{job=~".*metastore.*"}[5m])) > 50
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The member completes under 1,000 requests per second although more than 50 are waiting.
          runbook_url: docs/operations/runbook.md#slow-or-failing-requests

      - alert: MetaStoreSlowWatchDelivery
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate({__name__=~"metastore_watch_delivery_duration_seconds_bucket(s_total)?", job=~".*metastore.*"}[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The P99 delay of watch events exceeds 1 s. Look for slow clients.
          runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: metastore-storage
    rules:
      - alert: MetaStoreSlowFsync
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate({__name__=~"etcd_disk_wal_fsync_duration_seconds_bucket(s_total)?", job=~".*metastore.*"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The P99 fsync latency of the Raft log exceeds 500 ms.
          runbook_url: docs/operations/runbook.md#slow-or-failing-requests

      - alert: MetaStoreQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*metastore.*"} / (etcd_server_quota_backend_bytes > 0) > 0.9
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The database exceeds 90% of its quota. Compact and defragment, or raise the quota.
          runbook_url: docs/operations/runbook.md#out-of-space

      - alert: MetaStoreWriteStalls
        expr: |
          rate(metastore_rocksdb_write_stall_seconds_total{job=~".*metastore.*"}[5m]) > 0.05
          # The counter advances only after a stall.
          or metastore_rocksdb_write_stalled{job=~".*metastore.*"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: RocksDB stalls writes. Check the disk and the compaction rate limit.
          runbook_url: docs/operations/runbook.md#slow-or-failing-requests

      - alert: MetaStoreBackupStale
        expr: metastore_backup_age_seconds{job=~".*metastore.*"} > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The continuous backup is more than a minute behind. Check the log of the member.
          runbook_url: docs/operations/runbook.md#the-backup-fails

      - alert: MetaStoreBackupNotRestorable
        expr: metastore_backup_restorable{job=~".*metastore.*"} == 0
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: The backup of this member has no restorable current state. Check its storage and the log.
          runbook_url: docs/operations/runbook.md#the-backup-fails

      - alert: MetaStoreBackupGap
        expr: metastore_backup_gaps{job=~".*metastore.*"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The backup lacks some revisions. Run metastore backup verify on the directories of all members.
          runbook_url: docs/operations/runbook.md#the-backup-fails

      - alert: MetaStoreBackupInterrupted
        expr: |
          increase(metastore_backup_interruptions_total{job=~".*metastore.*"}[1h]) > 0
          # increase() misses what a process counted before its first scrape.
          or metastore_backup_interruptions_total{job=~".*metastore.*"} > 0 and on (job, instance) time() - process_start_time_seconds < 3600
        labels:
          severity: warning
        annotations:
          summary: The backup had to start a new chain. Check the log for deleted files or a second writer.
          runbook_url: docs/operations/runbook.md#the-backup-fails

      - alert: MetaStoreBackupSnapshotFailing
        expr: metastore_backup_snapshot_failing{job=~".*metastore.*"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Backup snapshots fail, so restores get slower and old files stay. Check the log of the member.
          runbook_url: docs/operations/runbook.md#the-backup-fails

      - alert: MetaStoreBackupPruneFailing
        expr: metastore_backup_prune_failing{job=~".*metastore.*"} == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Old backup files cannot be deleted. Check the permissions and the lock period of the storage.
          runbook_url: docs/operations/runbook.md#the-backup-fails

      - alert: MetaStoreAuditLinesLost
        expr: |
          increase(metastore_audit_lost_total{job=~".*metastore.*"}[15m]) > 0
          # increase() misses what a process counted before its first scrape.
          or metastore_audit_lost_total{job=~".*metastore.*"} > 0 and on (job, instance) time() - process_start_time_seconds < 900
        labels:
          severity: warning
        annotations:
          summary: The audit log dropped lines. Check its disk.
          runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  - name: metastore-resources
    rules:
      - alert: MetaStoreHeapNearlyFull
        expr: min_over_time(metastore_heap_used_bytes{job=~".*metastore.*"}[10m]) / metastore_heap_max_bytes > 0.9
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The heap stays above 90% of its limit. Raise the memory budget.
          runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

      - alert: MetaStoreMemoryGrowing
        expr: |
          predict_linear(min_over_time(metastore_heap_used_bytes{job=~".*metastore.*"}[10m])[1h:5m], 4 * 3600)
            > metastore_heap_max_bytes
          and min_over_time(metastore_heap_used_bytes[10m]) > metastore_heap_max_bytes / 2
        for: 60m
        labels:
          severity: warning
        annotations:
          summary: At its current growth, the heap will be full within four hours.
          runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

      - alert: MetaStoreMemoryRefusals
        expr: rate(metastore_client_memory_refusals_total{job=~".*metastore.*"}[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The member keeps refusing clients for lack of memory. Raise the memory budget.
          runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

      - alert: MetaStoreFileDescriptorsLow
        expr: process_open_fds{job=~".*metastore.*"} / process_max_fds > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The member uses more than 80% of its file descriptors.
          runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  - name: metastore-standby
    rules:
      - alert: MetaStoreStandbyDisconnected
        expr: |
          max by (job) (metastore_standby_connected{job=~".*metastore.*"}) == 0
          and max by (job) (metastore_standby_active) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The standby is not following its source. Run metastore standby status.
          runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

      - alert: MetaStoreStandbyLagging
        expr: |
          max by (job) (metastore_standby_lag_seconds{job=~".*metastore.*"}) > 30
          and max by (job) (metastore_standby_active) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The standby is more than 30 s behind its source.
          runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

      - alert: MetaStoreStandbyMismatch
        expr: |
          max by (job) (metastore_standby_mismatch{job=~".*metastore.*"}) == 1
          and max by (job) (metastore_standby_active) == 1
        labels:
          severity: critical
        annotations:
          summary: The data of the standby differs from its source. Do not promote it.
          runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

      - alert: MetaStoreStandbySplitBrain
        expr: |
          max by (job) (metastore_standby_split_brain{job=~".*metastore.*"}) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The source is running after a forced promotion, so two clusters may accept writes.
          runbook_url: docs/operations/runbook.md#a-standbys-source-is-lost

      - alert: MetaStoreStandbySavedState
        expr: |
          time() - max by (job) (metastore_standby_previous_state_timestamp_seconds{job=~".*metastore.*"} > 0) < 86400
        labels:
          severity: warning
        annotations:
          summary: The standby saved its state before a seed or at a mismatch. If the source lost data, keep the file in metastore standby status.
          runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

      - alert: MetaStoreStandbyUnverified
        expr: |
          time() - max by (job) (metastore_standby_verified_timestamp_seconds{job=~".*metastore.*"}) > 1800
          and max by (job) (metastore_standby_active) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: No comparison of the standby has matched its source for 40 minutes.
          runbook_url: docs/operations/runbook.md#a-standby-does-not-follow
