# Alert rules for Scree. docs/operating/monitoring.md has the scrape configuration, whose job must be named scree.
groups:
  - name: scree-availability
    rules:
      - alert: ScreeProcessDown
        expr: up{job="scree"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook: Start the process. If it exits, the reason is at the end of scree.log in its data directory.
      - alert: ScreeProcessRestarts
        expr: changes(process_start_time_seconds{job="scree"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 15 minutes."
          runbook: Read the end of scree.log. If the kernel has killed the process for memory, lower memory-limit.
      - alert: ScreeNoPlacementDriverLeader
        expr: absent(pd_cluster_status{job="scree"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No placement driver leads, so no transaction can begin.
          runbook: Start a majority of the placement drivers. If their data is gone, see "Lost majorities" in docs/operating/recovery.md.
      - alert: ScreeTooFewPlacementDrivers
        expr: min(min_over_time(scree_failures_tolerated{of="placement_drivers"}[1m])) < 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Too few placement drivers work, so the failure of one more would stop all statements.
          runbook: Stop no node. `scree ctl can-stop` names those that are missing. Start them, or add members until there are three.
      - alert: ScreeTooFewReplicas
        expr: min(min_over_time(scree_failures_tolerated{of="stores"}[1m])) < 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The failure of one more store would make a region unavailable.
          runbook: Stop no node. `scree ctl can-stop` names the replicas that are missing or behind. Start their stores, or add one.
      - alert: ScreeZoneLossStopsCluster
        expr: scree_pd_zone_critical == 1 and on() count(scree_pd_zone_critical) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The loss of {{ $labels.domain }} would leave the placement drivers or a region without a majority."
          runbook: '`scree ctl zones` gives the reason. Start the nodes that are down, or see "Loss of a zone" in docs/operating/placement.md.'
      - alert: ScreeStoreDisconnected
        expr: pd_cluster_status{type="store_disconnected_count"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} stores send no heartbeats or are being removed."
          runbook: Find them with `scree ctl stores`, and start them before pd.max-store-down-time has passed.
      - alert: ScreeStoreDown
        expr: pd_cluster_status{type="store_down_count"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} stores have been silent for longer than pd.max-store-down-time."
          runbook: Start the store. If it is lost, start a new one and run `scree ctl remove-store ID`.
      - alert: ScreeRegionsWithoutQuorum
        expr: scree_pd_regions_without_quorum > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} regions have the majority of their replicas on stores that are down."
          runbook: Start the stores that are down. If they are lost, see "Lost majorities" in docs/operating/recovery.md.
      - alert: ScreeRegionsWithoutLeader
        expr: pd_regions_status{type="no-leader-region-count"} > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} regions have not reported a leader to the placement driver."
          runbook: Check `scree ctl stores`. If all stores are up, check the network between them.
      - alert: ScreeReplicasMissing
        expr: pd_regions_status{type=~"miss-peer-region-count|down-peer-region-count"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} regions have fewer working replicas than they should ({{ $labels.type }})."
          runbook: Run `scree ctl operators`. If nothing is being repaired, check `scree ctl stores` and `scree ctl scheduler`.
      - alert: ScreeReplicasLagging
        expr: pd_regions_status{type="pending-peer-region-count"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Replicas have been waiting for snapshots for an hour, now in {{ $value }} regions."
          runbook: Run `scree ctl operators`. If disks and network have room, raise server.snap-io-max-bytes-per-sec.
      - alert: ScreeSchedulingPaused
        expr: scree_pd_scheduler_paused == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} has been paused for six hours."
          runbook: When the maintenance is over, run `scree ctl scheduler resume NAME`.
      - alert: ScreeLeadersEvicted
        expr: scree_pd_evicted_stores > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} stores have had their leaders evicted for six hours."
          runbook: Find them with `scree ctl scheduler`. When the maintenance is over, run `scree ctl evict-leaders ID --cancel`.

  - name: scree-resources
    rules:
      - alert: ScreeDiskFillingUp
        expr: tikv_store_size_bytes{type="available"} / ignoring(type) tikv_store_size_bytes{type="capacity"} < 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free."
          runbook: Add a store or enlarge the disk. `scree ctl gc` shows whether something keeps old versions.
      - alert: ScreeDiskFull
        expr: scree_raftstore_refuses_writes{reason="disk_full"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses new data because its disk is full."
          runbook: Free space, add a store, drop or truncate tables, or purge the binary log, which still works.
      - alert: ScreeStoreOverloaded
        expr: avg_over_time(scree_raftstore_refuses_writes{reason="busy"}[10m]) > 0.25
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} often refuses writes because it cannot keep up."
          runbook: Slow down bulk writes. Check `scree ctl hot-regions` for a hot range, or add stores.
      - alert: ScreeSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tikv_raftstore_append_log_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of the raft log on {{ $labels.instance }} take {{ $value | humanizeDuration }}."
          runbook: Run `scree ctl evict-leaders ID`, then check or replace the disk.
      - alert: ScreeQueryMemoryExhausted
        expr: scree_query_memory_bytes{type="used"} / ignoring(type) (scree_query_memory_bytes{type="limit"} > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queries on {{ $labels.instance }} use {{ $value | humanizePercentage }} of their memory."
          runbook: Find them by MEM in information_schema.CLUSTER_PROCESSLIST and kill them, or raise query-memory-limit.
      - alert: ScreeFileDescriptorsExhausted
        expr: process_open_fds{job="scree"} / process_max_fds{job="scree"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          runbook: Raise the limit of open files (LimitNOFILE) and restart the process, or lower max_connections.

  - name: scree-statements
    rules:
      - alert: ScreeStatementsFailing
        expr: |
          sum by (instance) (rate(tidb_server_query_total{result="Error"}[5m]))
            / (sum by (instance) (rate(tidb_server_query_total[5m])) > 1) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the statements on {{ $labels.instance }} fail."
          runbook: See tidb_server_execute_error_total for the error codes, and the console's page Statements for the statements.
      - alert: ScreeSlowTimestamps
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tidb_tikvclient_ts_future_wait_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} waits {{ $value | humanizeDuration }} for timestamps."
          runbook: Check the CPU, disk and network of the placement driver that `scree ctl members` shows as the leader.

  - name: scree-network
    rules:
      - alert: ScreeLinkBroken
        expr: scree_relayed_connections > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $labels.target }} only through another member."
          runbook: Repair the network between the two; see docs/operating/network-faults.md.
      - alert: ScreeStoreSlow
        expr: tikv_raftstore_slow_score > 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} replicates much more slowly than its peers."
          runbook: Check its network and its disk; see docs/operating/network-faults.md.
      - alert: ScreePlacementDriverDetached
        expr: scree_pd_detached == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach the majority of the placement drivers."
          runbook: Check the peer port (2380) in both directions; see docs/operating/network-faults.md.

  - name: scree-clocks
    rules:
      - alert: ScreeClockWrong
        expr: scree_clock_outlier == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the cluster's time. The process is not ready and runs no jobs."
          runbook: Correct the machine's clock, and the process recovers by itself; see docs/operating/clocks.md.
      - alert: ScreeClocksUnconfirmed
        expr: scree_clock_unconfirmed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} finds no majority of clocks that agree."
          runbook: Check NTP on all machines, and start those that are down; see docs/operating/clocks.md.

  - name: scree-etcd
    rules:
      - alert: ScreeEtcdFillingUp
        expr: scree_pd_etcd_quota_used_ratio > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "etcd on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota."
          runbook: Raise pd.quota-backend-bytes and restart the placement drivers one by one.
      - alert: ScreeEtcdFull
        expr: scree_pd_etcd_no_space == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "etcd on {{ $labels.instance }} refuses writes, so timestamps stop."
          runbook: Raise pd.quota-backend-bytes on all placement drivers and restart them.

  - name: scree-consistency
    rules:
      - alert: ScreeReplicaDiffered
        expr: increase(scree_consistency_differences_total{kind!="no_majority"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A check led by {{ $labels.instance }} has found a copy that differs ({{ $labels.kind }})."
          runbook: The copy is rebuilt. Find its store in scree.log of that instance, and check the disk and memory there.
      - alert: ScreeReplicasDisagree
        expr: increase(scree_consistency_differences_total{kind="no_majority"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A check led by {{ $labels.instance }} has found a region whose replicas have no majority that agrees."
          runbook: Nothing is rebuilt. Run `scree ctl check`, and see docs/operating/consistency-checks.md.

  - name: scree-replication
    rules:
      - alert: ScreeReplicationBehind
        expr: min by (channel) (scree_replication_delay_seconds) > 60
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Channel {{ $labels.channel }} is {{ $value | humanizeDuration }} behind its source. A forced switch would lose that."
          runbook: Run SHOW REPLICA STATUS here and SHOW BINARY LOG STATUS at the source, and see docs/operating/standby.md.
      - alert: ScreeReplicationStopped
        expr: max by (channel) (scree_replication_connected) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Channel {{ $labels.channel }} does not read the log of its source."
          runbook: SHOW REPLICA STATUS has the error. A former primary has this alert until it follows again; see docs/operating/standby.md.

  - name: scree-backup
    rules:
      - alert: ScreeBackupBehind
        expr: time() - max by (schedule) (scree_backup_restorable_time_seconds) - max by (schedule) (scree_backup_log_interval_seconds) > 300
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Backup schedule {{ $labels.schedule }} cannot restore the latest changes."
          runbook: Run SHOW BACKUP SCHEDULES, and see docs/operating/backup.md. A new schedule has this alert until its first full backup ends.
      - alert: ScreeBackupFailing
        expr: max by (schedule) (scree_backup_failing) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Backup schedule {{ $labels.schedule }} keeps failing."
          runbook: SHOW BACKUP SCHEDULES has the error. A failing log holds back garbage collection until the schedule's HOLD has passed.
