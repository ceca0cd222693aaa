# Unit tests for promtool. Each alert must fire for the instance "bad" and not for "good".
rule_files:
  - ../../main/dist/monitoring/alerts.yml
tests:
  - name: MemberDown
    interval: 1m
    input_series:
      - series: up{job="metastore", instance="bad"}
        values: 0x40
      - series: up{job="metastore", instance="good"}
        values: 1x18 0 0 1
    alert_rule_test:
      - alertname: MetaStoreMemberDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: Prometheus cannot scrape the member.
              runbook_url: docs/operations/runbook.md#a-member-is-down

  - name: MemberMissing
    interval: 1m
    input_series:
      - series: etcd_network_known_peers{job="metastore", instance="good", Local="a", Remote="a"}
        values: 1x40
      - series: etcd_network_known_peers{job="metastore", instance="good", Local="a", Remote="bad"}
        values: 1x40
      - series: etcd_network_known_peers{job="metastore", instance="good", Local="a", Remote="removed"}
        values: 0x40
      - series: etcd_network_known_peers{job="metastore", instance="stale", Local="b", Remote="removed"}
        values: 1x40
      - series: etcd_server_id{job="metastore", instance="good", server_id="a"}
        values: 1x17 stale _ 1x20
      - series: etcd_server_id{job="metastore", instance="bad", server_id="bad"}
        values: 1x10 stale
      - series: etcd_server_id{job="metastore-other", instance="other", server_id="bad"}
        values: 1x40
    alert_rule_test:
      - alertname: MetaStoreMemberMissing
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, server_id: bad}
            exp_annotations:
              summary: The cluster lists this member, but Prometheus has no metrics from it. It may be down and dropped by service discovery.
              runbook_url: docs/operations/runbook.md#a-member-is-down

  - name: MemberLagging
    interval: 30s
    input_series:
      - series: etcd_server_proposals_committed_total{job="metastore", instance="leader"}
        values: 1000+100x80
      - series: etcd_server_proposals_applied_total{job="metastore", instance="good"}
        values: 900+100x80
      - series: etcd_server_proposals_committed_total{job="metastore", instance="bad"}
        values: 1000+100x10 2000x70
      - series: etcd_server_proposals_applied_total{job="metastore", instance="bad"}
        values: 1000+100x10 2000x70
      - series: etcd_server_proposals_committed_total{job="metastore-idle", instance="good"}
        values: 5x80
      - series: etcd_server_proposals_applied_total{job="metastore-idle", instance="good"}
        values: 5x80
    alert_rule_test:
      - alertname: MetaStoreMemberLagging
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The member has not applied entries that were committed minutes ago. Check its disk and network.
              runbook_url: docs/operations/runbook.md#a-member-is-down

  - name: ClusterDown
    interval: 1m
    input_series:
      - series: up{job="metastore", instance="bad"}
        values: 0x20
      - series: up{job="metastore", instance="good"}
        values: 1x10 0x9
    alert_rule_test:
      - alertname: MetaStoreClusterDown
        eval_time: 10m
        exp_alerts: []
      - alertname: MetaStoreClusterDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore}
            exp_annotations:
              summary: Prometheus cannot scrape any member.
              runbook_url: docs/operations/runbook.md#quorum-loss
      - alertname: MetaStoreClusterDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus cannot scrape any member.
              runbook_url: docs/operations/runbook.md#quorum-loss

  - name: ClusterDown beside another cluster
    interval: 1m
    input_series:
      - series: up{job="metastore-bad", instance="bad"}
        values: 1x10 stale
      - series: up{job="metastore-good", instance="replaced"}
        values: 1x10 stale
      - series: up{job="metastore-good", instance="good"}
        values: _x10 1x120
      - series: up{job="unrelated", instance="good"}
        values: 1x10 stale
    alert_rule_test:
      - alertname: MetaStoreClusterDown
        eval_time: 10m
        exp_alerts: []
      - alertname: MetaStoreClusterDown
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore-bad}
            exp_annotations:
              summary: Prometheus cannot scrape any member.
              runbook_url: docs/operations/runbook.md#quorum-loss

  - name: NoLeader
    interval: 1m
    input_series:
      - series: etcd_server_has_leader{job="metastore", instance="bad"}
        values: 0x40
      - series: etcd_server_has_leader{job="metastore", instance="good"}
        values: 1x19 0
    alert_rule_test:
      - alertname: MetaStoreNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore, instance: bad}
            exp_annotations:
              summary: The member has no leader. Check its peers and the network.
              runbook_url: docs/operations/runbook.md#quorum-loss

  - name: FrequentElections
    interval: 1m
    input_series:
      - series: etcd_server_leader_changes_seen_total{job="metastore", instance="bad"}
        values: 0+1x40
      - series: etcd_server_leader_changes_seen_total{job="metastore", instance="good"}
        values: 5x10 6 1 2x20
    alert_rule_test:
      - alertname: MetaStoreFrequentElections
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The leader keeps changing. Check the disks, network and CPU.
              runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: Alarm
    interval: 1m
    input_series:
      - series: etcd_debugging_server_alarms{job="metastore", instance="bad", alarm_type="NOSPACE"}
        values: 1x40
      - series: etcd_debugging_server_alarms{job="metastore", instance="good", alarm_type="NOSPACE"}
        values: 1x10 0x20
    alert_rule_test:
      - alertname: MetaStoreAlarm
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore, instance: bad, alarm_type: NOSPACE}
            exp_annotations:
              summary: An alarm blocks writes. Run etcdctl alarm list.
              runbook_url: docs/operations/runbook.md#an-alarm-is-active

  - name: HighErrorRate
    interval: 1m
    input_series:
      - series: grpc_server_handled_total{job="metastore", instance="bad", grpc_type="unary", grpc_code="OK", grpc_service="etcdserverpb.KV"}
        values: 0+10000x40
      - series: grpc_server_handled_total{job="metastore", instance="bad", grpc_type="unary", grpc_code="Unavailable", grpc_service="etcdserverpb.KV"}
        values: 0+12x40
      - series: grpc_server_handled_total{job="metastore", instance="good", grpc_type="unary", grpc_code="OK", grpc_service="etcdserverpb.KV"}
        values: 0+10000x40
      - series: grpc_server_handled_total{job="metastore", instance="good", grpc_type="unary", grpc_code="Unavailable", grpc_service="etcdserverpb.KV"}
        values: 0+9x40
      - series: grpc_server_handled_total{job="metastore", instance="good", grpc_type="unary", grpc_code="NotFound", grpc_service="etcdserverpb.KV"}
        values: 0+500x40
      - series: grpc_server_handled_total{job="metastore", instance="good", grpc_type="bidi_stream", grpc_code="Unavailable", grpc_service="etcdserverpb.KV"}
        values: 0+500x40
    alert_rule_test:
      - alertname: MetaStoreHighErrorRate
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: More than 0.1% of requests fail with a server error.
              runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: SlowRequests
    interval: 1m
    input_series:
      - series: etcd_server_request_duration_seconds_bucket{job="metastore", instance="bad", type="Put", le="0.128"}
        values: 0+900x40
      - series: etcd_server_request_duration_seconds_bucket{job="metastore", instance="bad", type="Put", le="0.256"}
        values: 0+1000x40
      - series: etcd_server_request_duration_seconds_bucket{job="metastore", instance="bad", type="Put", le="+Inf"}
        values: 0+1000x40
      - series: etcd_server_request_duration_seconds_bucket{job="metastore", instance="good", type="Put", le="0.128"}
        values: 0+995x40
      - series: etcd_server_request_duration_seconds_bucket{job="metastore", instance="good", type="Put", le="0.256"}
        values: 0+1000x40
      - series: etcd_server_request_duration_seconds_bucket{job="metastore", instance="good", type="Put", le="+Inf"}
        values: 0+1000x40
    alert_rule_test:
      - alertname: MetaStoreSlowRequests
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad, type: Put}
            exp_annotations:
              summary: The P99 latency of key-value requests exceeds 150 ms.
              runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: LowThroughput
    interval: 1m
    input_series:
      - series: etcd_server_request_duration_seconds_count{job="metastore", instance="bad"}
        values: 0+54000x40
      - series: etcd_server_request_duration_seconds_sum{job="metastore", instance="bad"}
        values: 0+3600x40
      - series: etcd_server_request_duration_seconds_count{job="metastore", instance="good"}
        values: 0+600x40
      - series: etcd_server_request_duration_seconds_sum{job="metastore", instance="good"}
        values: 0+6x40
    alert_rule_test:
      - alertname: MetaStoreLowThroughput
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The member completes under 1,000 requests per second although more than 50 are waiting.
              runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: SlowWatchDelivery
    interval: 1m
    input_series:
      - series: metastore_watch_delivery_duration_seconds_bucket{job="metastore", instance="bad", le="0.8192"}
        values: 0+900x40
      - series: metastore_watch_delivery_duration_seconds_bucket{job="metastore", instance="bad", le="1.6384"}
        values: 0+1000x40
      - series: metastore_watch_delivery_duration_seconds_bucket{job="metastore", instance="bad", le="+Inf"}
        values: 0+1000x40
      - series: metastore_watch_delivery_duration_seconds_bucket{job="metastore", instance="good", le="0.8192"}
        values: 0+995x40
      - series: metastore_watch_delivery_duration_seconds_bucket{job="metastore", instance="good", le="1.6384"}
        values: 0+1000x40
      - series: metastore_watch_delivery_duration_seconds_bucket{job="metastore", instance="good", le="+Inf"}
        values: 0+1000x40
    alert_rule_test:
      - alertname: MetaStoreSlowWatchDelivery
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The P99 delay of watch events exceeds 1 s. Look for slow clients.
              runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: SlowFsync
    interval: 1m
    input_series:
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="metastore", instance="bad", le="0.256"}
        values: 0+900x40
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="metastore", instance="bad", le="1.024"}
        values: 0+1000x40
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="metastore", instance="bad", le="+Inf"}
        values: 0+1000x40
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="metastore", instance="good", le="0.256"}
        values: 0+995x40
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="metastore", instance="good", le="1.024"}
        values: 0+1000x40
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="metastore", instance="good", le="+Inf"}
        values: 0+1000x40
    alert_rule_test:
      - alertname: MetaStoreSlowFsync
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The P99 fsync latency of the Raft log exceeds 500 ms.
              runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: QuotaNearlyFull
    interval: 1m
    input_series:
      - series: etcd_mvcc_db_total_size_in_bytes{job="metastore", instance="bad"}
        values: 91x40
      - series: etcd_server_quota_backend_bytes{job="metastore", instance="bad"}
        values: 100x40
      - series: etcd_mvcc_db_total_size_in_bytes{job="metastore", instance="good"}
        values: 89x40
      - series: etcd_server_quota_backend_bytes{job="metastore", instance="good"}
        values: 100x40
    alert_rule_test:
      - alertname: MetaStoreQuotaNearlyFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore, instance: bad}
            exp_annotations:
              summary: The database exceeds 90% of its quota. Compact and defragment, or raise the quota.
              runbook_url: docs/operations/runbook.md#out-of-space

  - name: WriteStalls
    interval: 1m
    input_series:
      - series: metastore_rocksdb_write_stall_seconds_total{job="metastore", instance="bad"}
        values: 0+6x10 60x30
      - series: metastore_rocksdb_write_stalled{job="metastore", instance="bad"}
        values: 0x10 1x30
      - series: metastore_rocksdb_write_stall_seconds_total{job="metastore", instance="good"}
        values: 0+2x40
      - series: metastore_rocksdb_write_stalled{job="metastore", instance="good"}
        values: 0x19 1
    alert_rule_test:
      - alertname: MetaStoreWriteStalls
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: RocksDB stalls writes. Check the disk and the compaction rate limit.
              runbook_url: docs/operations/runbook.md#slow-or-failing-requests

  - name: BackupStale
    interval: 1m
    input_series:
      - series: metastore_backup_age_seconds{job="metastore", instance="bad"}
        values: 5+60x40
      - series: metastore_backup_age_seconds{job="metastore", instance="good"}
        values: 5x40
    alert_rule_test:
      - alertname: MetaStoreBackupStale
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The continuous backup is more than a minute behind. Check the log of the member.
              runbook_url: docs/operations/runbook.md#the-backup-fails

  - name: BackupNotRestorable
    interval: 1m
    input_series:
      - series: metastore_backup_restorable{job="metastore", instance="bad"}
        values: 0x60
      - series: metastore_backup_restorable{job="metastore", instance="good"}
        values: 0x20 1x40
    alert_rule_test:
      - alertname: MetaStoreBackupNotRestorable
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore, instance: bad}
            exp_annotations:
              summary: The backup of this member has no restorable current state. Check its storage and the log.
              runbook_url: docs/operations/runbook.md#the-backup-fails

  - name: BackupGap
    interval: 1m
    input_series:
      - series: metastore_backup_gaps{job="metastore", instance="bad"}
        values: 0x5 1x40
      - series: metastore_backup_gaps{job="metastore", instance="good"}
        values: 0x20 1x10 0x10
    alert_rule_test:
      - alertname: MetaStoreBackupGap
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The backup lacks some revisions. Run metastore backup verify on the directories of all members.
              runbook_url: docs/operations/runbook.md#the-backup-fails

  - name: BackupInterrupted
    interval: 1m
    input_series:
      - series: metastore_backup_interruptions_total{job="metastore", instance="bad"}
        values: 0x10 1x30
      - series: metastore_backup_interruptions_total{job="metastore", instance="good"}
        values: 1x40
    alert_rule_test:
      - alertname: MetaStoreBackupInterrupted
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The backup had to start a new chain. Check the log for deleted files or a second writer.
              runbook_url: docs/operations/runbook.md#the-backup-fails

  - name: BackupInterrupted at start-up
    interval: 1m
    input_series:
      - series: metastore_backup_interruptions_total{job="metastore", instance="new"}
        values: _x70 1x70
      - series: process_start_time_seconds{job="metastore", instance="new"}
        values: _x70 4190x70
      - series: metastore_backup_interruptions_total{job="metastore", instance="restarted"}
        values: 1x140
      - series: process_start_time_seconds{job="metastore", instance="restarted"}
        values: 0x69 4190x70
      - series: metastore_backup_interruptions_total{job="metastore", instance="good"}
        values: 1x69 0x70
      - series: process_start_time_seconds{job="metastore", instance="good"}
        values: 0x69 4190x70
    alert_rule_test:
      - alertname: MetaStoreBackupInterrupted
        eval_time: 75m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: new}
            exp_annotations: &interrupted
              summary: The backup had to start a new chain. Check the log for deleted files or a second writer.
              runbook_url: docs/operations/runbook.md#the-backup-fails
          - exp_labels: {severity: warning, job: metastore, instance: restarted}
            exp_annotations: *interrupted
      - alertname: MetaStoreBackupInterrupted
        eval_time: 135m
        exp_alerts: []

  - name: BackupSnapshotFailing
    interval: 1m
    input_series:
      - series: metastore_backup_snapshot_failing{job="metastore", instance="bad"}
        values: 0x5 1x40
      - series: metastore_backup_snapshot_failing{job="metastore", instance="good"}
        values: 0x20 1x10 0x10
    alert_rule_test:
      - alertname: MetaStoreBackupSnapshotFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: Backup snapshots fail, so restores get slower and old files stay. Check the log of the member.
              runbook_url: docs/operations/runbook.md#the-backup-fails

  - name: BackupPruneFailing
    interval: 1m
    input_series:
      - series: metastore_backup_prune_failing{job="metastore", instance="bad"}
        values: 1x90
      - series: metastore_backup_prune_failing{job="metastore", instance="good"}
        values: 0x40 1x50
    alert_rule_test:
      - alertname: MetaStoreBackupPruneFailing
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: Old backup files cannot be deleted. Check the permissions and the lock period of the storage.
              runbook_url: docs/operations/runbook.md#the-backup-fails

  - name: AuditLinesLost
    interval: 1m
    input_series:
      - series: metastore_audit_lost_total{job="metastore", instance="bad"}
        values: 0x10 3x30
      - series: metastore_audit_lost_total{job="metastore", instance="good"}
        values: 3x40
    alert_rule_test:
      - alertname: MetaStoreAuditLinesLost
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The audit log dropped lines. Check its disk.
              runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  - name: AuditLinesLost at start-up
    interval: 1m
    input_series:
      - series: metastore_audit_lost_total{job="metastore", instance="bad"}
        values: _x10 3x30
      - series: process_start_time_seconds{job="metastore", instance="bad"}
        values: _x10 590x30
      - series: metastore_audit_lost_total{job="metastore", instance="good"}
        values: 3x40
      - series: process_start_time_seconds{job="metastore", instance="good"}
        values: 0x40
    alert_rule_test:
      - alertname: MetaStoreAuditLinesLost
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The audit log dropped lines. Check its disk.
              runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  - name: HeapNearlyFull
    interval: 1m
    input_series:
      - series: metastore_heap_used_bytes{job="metastore", instance="bad"}
        values: 92x40
      - series: metastore_heap_max_bytes{job="metastore", instance="bad"}
        values: 100x40
      - series: metastore_heap_used_bytes{job="metastore", instance="good"}
        values: 95x7 30 95x7 30 95x7
      - series: metastore_heap_max_bytes{job="metastore", instance="good"}
        values: 100x40
    alert_rule_test:
      - alertname: MetaStoreHeapNearlyFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore, instance: bad}
            exp_annotations:
              summary: The heap stays above 90% of its limit. Raise the memory budget.
              runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  - name: MemoryGrowing
    interval: 1m
    input_series:
      - series: metastore_heap_used_bytes{job="metastore", instance="bad"}
        values: 500+2x120
      - series: metastore_heap_max_bytes{job="metastore", instance="bad"}
        values: 1000x120
      - series: metastore_heap_used_bytes{job="metastore", instance="good"}
        values: 300+10x30 600x90
      - series: metastore_heap_max_bytes{job="metastore", instance="good"}
        values: 1000x120
    alert_rule_test:
      - alertname: MetaStoreMemoryGrowing
        eval_time: 120m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: At its current growth, the heap will be full within four hours.
              runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  - name: MemoryRefusals
    interval: 1m
    input_series:
      - series: metastore_client_memory_refusals_total{job="metastore", instance="bad"}
        values: 0+1x40
      - series: metastore_client_memory_refusals_total{job="metastore", instance="good"}
        values: 0x15 9x20
    alert_rule_test:
      - alertname: MetaStoreMemoryRefusals
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The member keeps refusing clients for lack of memory. Raise the memory budget.
              runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  - name: FileDescriptorsLow
    interval: 1m
    input_series:
      - series: process_open_fds{job="metastore", instance="bad"}
        values: 81x40
      - series: process_max_fds{job="metastore", instance="bad"}
        values: 100x40
      - series: process_open_fds{job="metastore", instance="good"}
        values: 79x40
      - series: process_max_fds{job="metastore", instance="good"}
        values: 100x40
    alert_rule_test:
      - alertname: MetaStoreFileDescriptorsLow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore, instance: bad}
            exp_annotations:
              summary: The member uses more than 80% of its file descriptors.
              runbook_url: docs/operations/runbook.md#out-of-memory-or-other-resources

  # Standby alerts are per cluster.
  - name: StandbyDisconnected
    interval: 1m
    input_series:
      - series: metastore_standby_connected{job="metastore-bad"}
        values: 0x40
      - series: metastore_standby_active{job="metastore-bad"}
        values: 1x40
      - series: metastore_standby_connected{job="metastore-good"}
        values: 0x40
      - series: metastore_standby_active{job="metastore-good"}
        values: 0x40
    alert_rule_test:
      - alertname: MetaStoreStandbyDisconnected
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore-bad}
            exp_annotations:
              summary: The standby is not following its source. Run metastore standby status.
              runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

  - name: StandbyLagging
    interval: 1m
    input_series:
      - series: metastore_standby_lag_seconds{job="metastore-bad"}
        values: 31x40
      - series: metastore_standby_active{job="metastore-bad"}
        values: 1x40
      - series: metastore_standby_lag_seconds{job="metastore-good"}
        values: 29x40
      - series: metastore_standby_active{job="metastore-good"}
        values: 1x40
    alert_rule_test:
      - alertname: MetaStoreStandbyLagging
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore-bad}
            exp_annotations:
              summary: The standby is more than 30 s behind its source.
              runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

  - name: StandbyMismatch
    interval: 1m
    input_series:
      - series: metastore_standby_mismatch{job="metastore-bad"}
        values: 1x40
      - series: metastore_standby_active{job="metastore-bad"}
        values: 1x40
      - series: metastore_standby_mismatch{job="metastore-good"}
        values: 0x40
      - series: metastore_standby_active{job="metastore-good"}
        values: 1x40
    alert_rule_test:
      - alertname: MetaStoreStandbyMismatch
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore-bad}
            exp_annotations:
              summary: The data of the standby differs from its source. Do not promote it.
              runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

  - name: StandbySplitBrain
    interval: 1m
    input_series:
      - series: metastore_standby_split_brain{job="metastore-bad"}
        values: 1x40
      - series: metastore_standby_split_brain{job="metastore-good"}
        values: 0x40
    alert_rule_test:
      - alertname: MetaStoreStandbySplitBrain
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: metastore-bad}
            exp_annotations:
              summary: The source is running after a forced promotion, so two clusters may accept writes.
              runbook_url: docs/operations/runbook.md#a-standbys-source-is-lost

  - name: StandbySavedState
    interval: 1m
    input_series:
      - series: metastore_standby_previous_state_timestamp_seconds{job="metastore-bad"}
        values: 60x40
      - series: metastore_standby_previous_state_timestamp_seconds{job="metastore-good"}
        values: 0x40
    alert_rule_test:
      - alertname: MetaStoreStandbySavedState
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore-bad}
            exp_annotations:
              summary: The standby saved its state before a seed or at a mismatch. If the source lost data, keep the file in metastore standby status.
              runbook_url: docs/operations/runbook.md#a-standby-does-not-follow

  - name: StandbyUnverified
    interval: 1m
    input_series:
      - series: metastore_standby_verified_timestamp_seconds{job="metastore-bad"}
        values: 0x45
      - series: metastore_standby_active{job="metastore-bad"}
        values: 1x45
      - series: metastore_standby_verified_timestamp_seconds{job="metastore-good"}
        values: 0+60x45
      - series: metastore_standby_active{job="metastore-good"}
        values: 1x45
    alert_rule_test:
      - alertname: MetaStoreStandbyUnverified
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warning, job: metastore-bad}
            exp_annotations:
              summary: No comparison of the standby has matched its source for 40 minutes.
              runbook_url: docs/operations/runbook.md#a-standby-does-not-follow
