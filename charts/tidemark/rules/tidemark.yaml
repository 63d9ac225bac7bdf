# Alert rules of Tidemark. The chart replaces RUNBOOKS with the URL of the runbooks, and the matcher of all namespaces
# in TidemarkOperatorInactive with the operator's namespace.
#
# An alert cannot fire without its series. TidemarkScrapeFails, TidemarkBrokersNotScraped, TidemarkBrokerLost,
# TidemarkControllerMissing and TidemarkOperatorInactive fire for each cause of missing series.
#
# Other programs also export the metrics without the prefix tidemark_. A rule selects Tidemark's series by a join with
# a tidemark_ metric of the same target, because job names depend on the scrape configuration.
groups:
  - name: tidemark-data
    rules:
      - alert: TidemarkPartitionsOffline
        # Without a controller that has loaded the metadata, the brokers still know which partitions were offline.
        expr: |-
          (
            max by (tidemark_namespace, tidemark_cluster) (
              tidemark_controller_partitions_offline
              unless ignoring (condition) tidemark_controller_condition{condition!~"active|storeUnreachable"} == 1
            )
            or max by (tidemark_namespace, tidemark_cluster) (
              label_replace(tidemark_partitions_offline, "tidemark_namespace", "$1", "namespace", "(.*)")
            )
          ) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} partitions have no leader'
          description: 'Start the brokers that the condition Ready of the Cluster names. Until then, clients cannot use these partitions. If the brokers cannot return, that condition has the command that elects a leader for one partition, which can lose acknowledged records.'
          runbook_url: RUNBOOKS/tidemark-partitions-offline.md
      - alert: TidemarkPartitionsStalled
        # Only the brokers' metrics are used, because the operator may be down.
        # An isolated broker does not count while other brokers have a controller, which replaces it.
        expr: |-
          sum by (namespace, tidemark_cluster) (tidemark_stalled_partitions unless tidemark_suspended_partitions > 0) > 0
          or (
            sum by (namespace, tidemark_cluster) (tidemark_suspended_partitions) > 0
            unless max by (namespace, tidemark_cluster) (tidemark_has_controller) > 0
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: partitions are stalled or suspended'
          description: 'A replica is unreachable, and brokers have no controller that can change leaders or ISRs. Writes with acks=all fail on these brokers.'
          runbook_url: RUNBOOKS/tidemark-partitions-stalled.md
      - alert: TidemarkPartitionsUnderMinIsr
        expr: |-
          sum by (namespace, tidemark_cluster) (tidemark_partitions_under_min_isr) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} partitions are below min.insync.replicas'
          description: 'These partitions have too few in-sync replicas, and reject writes with acks=all.'
          runbook_url: RUNBOOKS/tidemark-partitions-under-min-isr.md
      - alert: TidemarkPartitionsUnderReplicated
        expr: |-
          sum by (namespace, tidemark_cluster) (tidemark_partitions_under_replicated) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} partitions are under-replicated'
          description: 'Replicas have been out of sync for ten minutes, which is longer than a broker restart takes.'
          runbook_url: RUNBOOKS/tidemark-partitions-under-replicated.md
      - alert: TidemarkReplicasShareNode
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_partitions_sharing_node) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} partitions have several replicas on one node'
          description: 'The failure of that node can take these partitions below min.insync.replicas, or offline.'
          runbook_url: RUNBOOKS/tidemark-replicas-share-node.md
      - alert: TidemarkDeadLettersWaiting
        expr: |-
          sum by (namespace, tidemark_cluster, cause) (tidemark_share_waiting_dead_letters) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} dead letters cannot be written ({{ $labels.cause }})'
          description: 'Their records wait. A share group stops reading a partition once its window of records is full.'
          runbook_url: RUNBOOKS/tidemark-dead-letters-waiting.md
      - alert: TidemarkHealingBlocked
        expr: |-
          max by (tidemark_namespace, tidemark_cluster, reason) (tidemark_controller_healing_blocked_partitions{reason!~"Disabled|TopicExcluded"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} partitions cannot be healed ({{ $labels.reason }})'
          description: 'A broker is down, and the controller cannot re-create its replicas on other brokers.'
          runbook_url: RUNBOOKS/tidemark-healing-blocked.md
      - alert: TidemarkUncleanElection
        # A new controller may elect before its first scrape, and increase() ignores the first value of a series.
        # The series also looks new to a new Prometheus and after a gap, so the election must still have its result.
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (
            max_over_time(tidemark_controller_unclean_elections_total[15m])
            unless last_over_time(tidemark_controller_unclean_elections_total[5m] offset 15m)
            and ignoring (loss) max_over_time(tidemark_controller_partitions_elected_uncleanly[15m]) > 0
            or increase(tidemark_controller_unclean_elections_total[15m])
          ) > 0
          unless (
            max by (tidemark_namespace, tidemark_cluster) (last_over_time(tidemark_controller_partitions_elected_uncleanly{loss="none"}[2m])) > 0
            unless max by (tidemark_namespace, tidemark_cluster) (last_over_time(tidemark_controller_partitions_elected_uncleanly{loss!="none"}[2m])) > 0
          )
        for: 0s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: acknowledged records may be lost'
          description: 'A replica that may lack acknowledged records became leader.'
          runbook_url: RUNBOOKS/tidemark-unclean-election.md
      - alert: TidemarkElectionRejected
        # The counter restarts with the controller, and increase() ignores the first value of a series.
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (
            tidemark_controller_rejected_elections_total unless tidemark_controller_rejected_elections_total offset 1h
            or increase(tidemark_controller_rejected_elections_total[1h])
          ) > 0
        for: 0s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: the controller rejected its own choice of a leader'
          description: 'A bug chose a replica that was not entitled to lead. The replica did not become leader, and its partition may be offline.'
          runbook_url: RUNBOOKS/tidemark-election-rejected.md
      - alert: TidemarkRecordsSetAside
        expr: |-
          max by (namespace, tidemark_cluster, pod) (tidemark_set_aside_copies) > 0
          or max by (namespace, tidemark_cluster, pod) (increase(tidemark_set_aside_failures_total[5m])) > 0
        for: 0s
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.pod }}: has possibly committed records that a topic has lost'
          description: 'Export the records before the retention of their topic deletes them, and then release them.'
          runbook_url: RUNBOOKS/tidemark-records-set-aside.md
      - alert: TidemarkNoIntactCopy
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_partitions_without_intact_copy) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} partitions have records that no replica can read'
          description: 'Consumers stop at the damaged offsets until an intact replica returns or an administrator skips them.'
          runbook_url: RUNBOOKS/tidemark-no-intact-copy.md
      - alert: TidemarkReplicaDamaged
        expr: |-
          max by (namespace, tidemark_cluster, pod) (tidemark_replicas_damaged + tidemark_replicas_failed) > 0
          or max by (namespace, tidemark_cluster, pod) (increase(tidemark_damage_found_total[1h])) >= 3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.pod }}: replicas are damaged'
          description: 'Repair does not complete, or damage keeps appearing. The disk may be failing.'
          runbook_url: RUNBOOKS/tidemark-replica-damaged.md
      - alert: TidemarkConsumerFallsBehind
        expr: |-
          max by (namespace, tidemark_cluster, group, topic) (tidemark_group_lag_records) > 1000
          and max by (namespace, tidemark_cluster, group, topic) (tidemark_group_lag_records)
          > max by (namespace, tidemark_cluster, group, topic) (tidemark_group_lag_records offset 15m)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: group {{ $labels.group }} is {{ $value }} records behind in {{ $labels.topic }}'
          description: 'The lag has been growing for 15 minutes. The group never reads records that retention deletes first.'
          runbook_url: RUNBOOKS/tidemark-consumer-falls-behind.md
      - alert: TidemarkTransactionHangs
        expr: |-
          max by (namespace, tidemark_cluster, pod) (tidemark_stable_offset_standstill_seconds) > 1200
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: a transaction has blocked consumers of {{ $labels.pod }} for {{ $value | humanizeDuration }}'
          description: 'Consumers with isolation.level=read_committed receive no records after the start of the open transaction.'
          runbook_url: RUNBOOKS/tidemark-transaction-hangs.md
  - name: tidemark-tiering
    rules:
      - alert: TidemarkObjectStoreFails
        expr: |-
          count by (namespace, tidemark_cluster) (tidemark_object_store_available == 0)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} brokers cannot use the object store'
          description: 'Consumers cannot read records that are only in the store, and disks fill up with records that await upload.'
          runbook_url: RUNBOOKS/tidemark-object-store-fails.md
      - alert: TidemarkUploadsFallBehind
        expr: |-
          max by (namespace, tidemark_cluster, topic) (tidemark_tiering_upload_lag_seconds) > 600
          or max by (namespace, tidemark_cluster, topic) (tidemark_tiering_upload_lag_bytes) > 2 ^ 31
          and max by (namespace, tidemark_cluster, topic) (tidemark_tiering_upload_lag_bytes)
          > max by (namespace, tidemark_cluster, topic) (tidemark_tiering_upload_lag_bytes offset 15m)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: uploads of {{ $labels.topic }} fall behind'
          description: 'Uploads make no progress, or are slower than producers. Records stay on disk until they are uploaded.'
          runbook_url: RUNBOOKS/tidemark-uploads-fall-behind.md
      - alert: TidemarkPartitionsAwaitObjectStore
        expr: |-
          sum by (namespace, tidemark_cluster) (tidemark_tiering_partitions_awaiting_store) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} partitions wait for the object store'
          description: 'Clients cannot use these partitions until their leader has compared its log with the object store.'
          runbook_url: RUNBOOKS/tidemark-partitions-await-object-store.md
      - alert: TidemarkRemoteSegmentDamaged
        expr: |-
          sum by (namespace, tidemark_cluster) (tidemark_tiering_bad_segments) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} remote segments are missing or damaged'
          description: 'Consumers stop at these offsets until the objects are restored or the records are deleted.'
          runbook_url: RUNBOOKS/tidemark-remote-segment-damaged.md
      - alert: TidemarkMirrorBehind
        # The lag is as of the last heartbeat, so it does not grow while the mirror is stalled.
        expr: |-
          max by (namespace, tidemark_cluster) (tidemark_mirror_heartbeat_age_seconds) > 60
          or max by (namespace, tidemark_cluster) (tidemark_mirror_lag_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: the mirror is behind or stalled'
          description: 'Mirrored topics have lacked records of the source for ten minutes, or the mirror has not reported for six. A forced promotion would lose those records.'
          runbook_url: RUNBOOKS/tidemark-mirror-behind.md
      - alert: TidemarkMirroredTopicFailed
        expr: |-
          max by (namespace, tidemark_cluster) (tidemark_mirror_topics{state="failed"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: mirrored topics have failed'
          description: '{{ $value }} mirrored topics are no longer copied. They stay readable.'
          runbook_url: RUNBOOKS/tidemark-mirrored-topic-failed.md
      - alert: TidemarkMirrorIncomplete
        expr: |-
          sum by (tidemark_namespace, tidemark_cluster) (tidemark_controller_mirror_issues{kind=~"topic|group|schema|task"}) > 0
          or min by (tidemark_namespace, tidemark_cluster) (tidemark_controller_mirror_report_current) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: the mirror is incomplete'
          description: 'Selected topics, schemas or group offsets are not copied, or the mirror cannot confirm that they are.'
          runbook_url: RUNBOOKS/tidemark-mirror-incomplete.md
      - alert: TidemarkBackupBehind
        expr: |-
          max by (namespace, tidemark_cluster) (tidemark_backup_age_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: the backup is behind'
          description: 'Committed changes have had no complete restore point for ten minutes or more. A restore would lack them.'
          runbook_url: RUNBOOKS/tidemark-backup-behind.md
      - alert: TidemarkBackupFailing
        expr: |-
          max by (namespace, tidemark_cluster, operation) (tidemark_backup_failing) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.operation }} is failing'
          description: 'Restore points cannot be written, verified or expired. The condition BackupReady says why.'
          runbook_url: RUNBOOKS/tidemark-backup-failing.md
  - name: tidemark-brokers
    rules:
      - alert: TidemarkBrokerLost
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_brokers{state="fenced"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: {{ $value }} brokers have no controller session'
          description: 'These brokers have been fenced for five minutes; other brokers lead their partitions.'
          runbook_url: RUNBOOKS/tidemark-broker-lost.md
      - alert: TidemarkBrokerDemoted
        # The range bridges the short returns of a broker whose fault recurs.
        expr: |-
          max by (tidemark_namespace, tidemark_cluster, broker) (max_over_time(tidemark_controller_broker_demoted[2m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: broker {{ $labels.broker }} is demoted'
          description: 'The demotion has lasted or recurred for about ten minutes; the condition Degraded says why. Partitions have one in-sync replica fewer, and rolls and node drains wait.'
          runbook_url: RUNBOOKS/tidemark-broker-demoted.md
      - alert: TidemarkBrokerSlow
        # The range bridges the moments in which a slow broker is not suspect.
        expr: |-
          max by (tidemark_namespace, tidemark_cluster, broker) (max_over_time(tidemark_controller_broker_suspect[2m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: broker {{ $labels.broker }} delays commits, and is not demoted'
          description: 'Writes with acks=all are slow. The condition Degraded has the evidence, and says why the broker is not demoted.'
          runbook_url: RUNBOOKS/tidemark-broker-slow.md
      - alert: TidemarkSyncLimited
        # TidemarkBrokerDemoted reports a demoted broker, which delays no client.
        expr: |-
          sum by (namespace, tidemark_cluster, pod) (rate(tidemark_sync_limited_seconds_total[5m])) > 0.5
            unless on (namespace, tidemark_cluster, pod) tidemark_broker_demoted
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: syncing limits {{ $labels.pod }}'
          description: 'For {{ $value | humanizePercentage }} of the time, writes wait for slow or queued fsyncs. The volume is saturated or slow.'
          runbook_url: RUNBOOKS/tidemark-sync-limited.md
      - alert: TidemarkUnsyncedDataOld
        expr: |-
          max by (namespace, tidemark_cluster, pod) (tidemark_unsynced_age_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.pod }} has not synced records for {{ $value | humanizeDuration }}'
          description: 'The disk is slow or hangs. A power loss would remove these records from this broker.'
          runbook_url: RUNBOOKS/tidemark-unsynced-data-old.md
      - alert: TidemarkProduceTimeouts
        expr: |-
          sum by (namespace, tidemark_cluster) (rate(tidemark_produce_timeouts_total[3m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: produce requests time out'
          description: 'Leaders cannot commit records within the timeout of the requests. A producer that sends them again may write duplicates.'
          runbook_url: RUNBOOKS/tidemark-produce-timeouts.md
      - alert: TidemarkDiskFilling
        expr: |-
          min by (namespace, tidemark_cluster, pod) (tidemark_disk_free_bytes / tidemark_disk_bytes) < 0.15
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.pod }} has {{ $value | humanizePercentage }} of its disk free'
          description: 'When the disk is nearly full, writes are throttled, then rejected.'
          runbook_url: RUNBOOKS/tidemark-disk-filling.md
      - alert: TidemarkDiskFull
        expr: |-
          min by (namespace, tidemark_cluster, pod) (tidemark_disk_free_bytes / tidemark_disk_bytes) < 0.05
            or min by (namespace, tidemark_cluster, pod) (tidemark_disk_free_bytes / tidemark_disk_bytes)
            and max by (namespace, tidemark_cluster, pod) (tidemark_disk_shortage) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.pod }} has {{ $value | humanizePercentage }} of its disk free'
          description: 'Writes are throttled or rejected, or soon will be. A disk with many free bytes may be out of inodes.'
          runbook_url: RUNBOOKS/tidemark-disk-full.md
      - alert: TidemarkInodesLow
        expr: |-
          min by (namespace, tidemark_cluster, pod) (tidemark_disk_free_inodes / tidemark_disk_inodes) < 0.15
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.pod }} has {{ $value | humanizePercentage }} of its inodes free'
          description: 'Writes are rejected before the inodes run out, even if the disk has free bytes.'
          runbook_url: RUNBOOKS/tidemark-inodes-low.md
      - alert: TidemarkBrokerSaturated
        expr: |-
          sum by (namespace, tidemark_cluster, pod) (rate(tidemark_event_loop_delay_seconds_sum{tidemark_cluster!=""}[5m]))
            / sum by (namespace, tidemark_cluster, pod) (rate(tidemark_event_loop_delay_seconds_count{tidemark_cluster!=""}[5m])) > 0.002
            and sum by (namespace, tidemark_cluster, pod) (rate(process_cpu_seconds_total{tidemark_cluster!=""}[5m])) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.pod }} is saturated'
          description: 'The mean event loop delay is {{ $value | humanizeDuration }}: the broker has little spare capacity.'
          runbook_url: RUNBOOKS/tidemark-broker-saturated.md
      - alert: TidemarkEventLoopBlocked
        expr: |-
          histogram_quantile(0.99, sum by (namespace, tidemark_cluster, pod, le) (rate(tidemark_event_loop_delay_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: the event loop of {{ $labels.pod }} is blocked'
          description: 'The p99 event loop delay is above 250 ms: the broker has too little CPU or too much load.'
          runbook_url: RUNBOOKS/tidemark-event-loop-blocked.md
      - alert: TidemarkRequestMemoryExhausted
        expr: |-
          sum by (namespace, tidemark_cluster, pod, pool) (rate(tidemark_request_memory_exhausted_total[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: requests at {{ $labels.pod }} wait for memory'
          description: 'The pool {{ $labels.pool }} of the memory budget for requests in flight keeps filling up.'
          runbook_url: RUNBOOKS/tidemark-request-memory-exhausted.md
      - alert: TidemarkMemoryNearLimit
        expr: |-
          max by (namespace, pod) (
            min_over_time(process_heap_bytes[10m]) / process_heap_limit_bytes
            and on (namespace, pod, instance) tidemark_event_loop_delay_seconds_count
          ) > 0.8
          or max by (namespace, pod) (tidemark_operator_memory_used_ratio) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.pod }} has {{ $value | humanizePercentage }} of its memory in use'
          description: 'The process exits at its limit. An operator first stops the controller of its largest Cluster.'
          runbook_url: RUNBOOKS/tidemark-memory-near-limit.md
      - alert: TidemarkClientStateRejected
        expr: |-
          sum by (namespace, tidemark_cluster, pod, kind) (increase(tidemark_client_state_rejections_total[10m])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.pod }} has no memory for more {{ $labels.kind }}'
          description: 'The broker rejects new client state of this kind. Existing state is still served.'
          runbook_url: RUNBOOKS/tidemark-client-state-rejected.md
      - alert: TidemarkCoordinatorNotLoaded
        expr: |-
          max by (namespace, tidemark_cluster, pod, kind) (tidemark_client_state_unloaded_partitions) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.pod }} has no memory to load its {{ $labels.kind }}'
          description: 'The groups or transactional ids of the unloaded partitions cannot be used until the broker has more memory.'
          runbook_url: RUNBOOKS/tidemark-coordinator-not-loaded.md
      - alert: TidemarkRequestsFail
        expr: |-
          sum by (namespace, tidemark_cluster, api, error) (rate(tidemark_kafka_request_errors_total{error=~"UNKNOWN_SERVER_ERROR|KAFKA_STORAGE_ERROR|CORRUPT_MESSAGE"}[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: {{ $labels.api }} fails with {{ $labels.error }}'
          description: 'This error does not occur in normal operation.'
          runbook_url: RUNBOOKS/tidemark-requests-fail.md
      - alert: TidemarkCertificateEnds
        expr: |-
          min by (namespace, tidemark_cluster, certificate) (tidemark_certificate_remaining_seconds)
          < min by (namespace, tidemark_cluster, certificate) (clamp_max(tidemark_certificate_lifetime_seconds / 5, 1814400))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: certificate {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}'
          description: 'The certificate should have been renewed by now. Once it expires, clients or brokers cannot connect.'
          runbook_url: RUNBOOKS/tidemark-certificate-ends.md
      - alert: TidemarkScrapeFails
        # Outside the chart's jobs, a broker is recognized by its label, and an operator by an earlier scrape.
        expr: |-
          min by (namespace, pod) (
            up{job=~"(.*/)?tidemark-(operator|brokers)"}
            or up{tidemark_cluster!=""}
            or up and on (namespace, pod, instance) last_over_time(tidemark_operator_memory_used_ratio[1d])
          ) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.pod }} cannot be scraped'
          description: 'Prometheus has no metrics of this pod, so no other alert can fire for it.'
          runbook_url: RUNBOOKS/tidemark-scrape-fails.md
      - alert: TidemarkBrokersNotScraped
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_brokers{state="alive"}) > 0
          unless max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_brokers{state="alive"})
          <= count by (tidemark_namespace, tidemark_cluster) (
            max by (tidemark_namespace, tidemark_cluster, pod) (
              label_replace(up{tidemark_cluster!=""}, "tidemark_namespace", "$1", "namespace", "(.*)")
            )
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: Prometheus does not scrape all {{ $value }} running brokers'
          description: 'Some brokers are not targets of Prometheus, so no alert on their metrics can fire.'
          runbook_url: RUNBOOKS/tidemark-brokers-not-scraped.md
  - name: tidemark-operator
    rules:
      - alert: TidemarkControllerMissing
        expr: |-
          max by (namespace, tidemark_cluster) (tidemark_has_controller) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.tidemark_cluster }}: no broker has a controller session'
          description: 'There is no failover. If a broker stops or restarts, all its partitions stall.'
          runbook_url: RUNBOOKS/tidemark-controller-missing.md
      - alert: TidemarkMetadataBlocked
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_condition{condition="blocked"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: the metadata is missing or older than the copies on the brokers'
          description: 'The controller is halted until an administrator recovers the metadata. There is no failover.'
          runbook_url: RUNBOOKS/tidemark-metadata-blocked.md
      - alert: TidemarkClusterOpened
        expr: |-
          (
            min by (tidemark_namespace, tidemark_cluster, protection) (tidemark_cluster_protection_enforced) == 0
            and max by (tidemark_namespace, tidemark_cluster, protection) (max_over_time(tidemark_cluster_protection_enforced[1d])) == 1
          )
          or max by (tidemark_namespace, tidemark_cluster, protection) (tidemark_cluster_protection_lost) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: brokers no longer require {{ $labels.protection }}'
          description: 'Clients may reach data that was protected. The condition Secured names the listeners.'
          runbook_url: RUNBOOKS/tidemark-cluster-opened.md
      - alert: TidemarkStoreUnreachable
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_condition{condition="storeUnreachable"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: the Kubernetes API cannot be reached'
          description: 'The controller cannot write its metadata. If a broker stops or restarts, all its partitions stall.'
          runbook_url: RUNBOOKS/tidemark-store-unreachable.md
      - alert: TidemarkOperatorInactive
        expr: |-
          sum by (namespace) (leader_election_master_status{name="tidemark-operator"}) != 1
          or 0 * sum by (namespace) (absent(leader_election_master_status{name="tidemark-operator",namespace=~".+"}))
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.namespace }}: {{ $value }} operators are active'
          description: 'Exactly one operator must hold the Lease. With none, no Cluster has a controller; with two, one of them is stale.'
          runbook_url: RUNBOOKS/tidemark-operator-inactive.md
      - alert: TidemarkReconcilesFail
        expr: |-
          sum by (namespace, controller) (
            increase(controller_runtime_reconcile_total{result="error"}[10m])
            and on (namespace, pod, instance) last_over_time(tidemark_operator_memory_used_ratio[10m])
          ) > 3
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.controller }}: reconciles keep failing'
          description: 'The running state does not match the spec of some resources.'
          runbook_url: RUNBOOKS/tidemark-reconciles-fail.md
      - alert: TidemarkBackupNotRunning
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_cluster_backup_waiting) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: backup is not running'
          description: 'The Cluster has spec.backup, but its brokers write no restore points. The condition BackupReady says why.'
          runbook_url: RUNBOOKS/tidemark-backup-not-running.md
      - alert: TidemarkNewerBackupExists
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_cluster_newer_backup_exists) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: a newer backup was not restored'
          description: 'The cluster started empty or from an older backup, so records may be missing. The condition NewerBackupExists names the backup.'
          runbook_url: RUNBOOKS/tidemark-newer-backup-exists.md
      - alert: TidemarkResourceStalled
        expr: |-
          max by (tidemark_namespace, tidemark_cluster, kind, resource_namespace, reason) (tidemark_stalled_resources{reason!="RollFailed"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.resource_namespace }}: a {{ $labels.kind }} of {{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }} is stalled ({{ $labels.reason }})'
          description: 'The operator cannot apply the resource until the cause is corrected.'
          runbook_url: RUNBOOKS/tidemark-resource-stalled.md
      - alert: TidemarkTenantStorageHigh
        # The size is unknown while a partition has not been reported, but the last restriction still applies.
        expr: |-
          max by (tidemark_namespace, tidemark_cluster, tenant) (tidemark_controller_tenant_storage_bytes)
          / max by (tidemark_namespace, tidemark_cluster, tenant) (tidemark_controller_tenant_storage_limit_bytes) >= 0.8
          or max by (tidemark_namespace, tidemark_cluster, tenant) (tidemark_controller_tenant_storage_restriction) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: tenant {{ $labels.tenant }} uses 80 % or more of its storage budget'
          description: 'Writes to its topics are throttled near the budget, and rejected above it.'
          runbook_url: RUNBOOKS/tidemark-tenant-storage-high.md
      - alert: TidemarkTopicDeletionPending
        # The wait hides the rename of a Topic, in which the old resource is pruned before the new one is applied.
        # Only traffic after the Topic's deletion counts as use. A topic counts as empty only if every partition says so.
        expr: |-
          (
            max by (tidemark_namespace, tidemark_cluster, topic) (tidemark_controller_pending_deletion_partitions{delay="custom"}) > 0
            or max by (tidemark_namespace, tidemark_cluster, topic) (tidemark_controller_pending_deletion_partitions) > 0
            and sum by (tidemark_namespace, tidemark_cluster, topic) (label_replace(
              rate(tidemark_topic_bytes_in_total[10m]) + rate(tidemark_topic_bytes_out_total[10m]),
              "tidemark_namespace", "$1", "namespace", "(.*)"
            )) > 0
            and max by (tidemark_namespace, tidemark_cluster, topic) (max_over_time(tidemark_controller_pending_deletion_partitions[5m] offset 10m)) > 0
          )
          unless max by (tidemark_namespace, tidemark_cluster, topic) (tidemark_controller_pending_deletion_partitions)
          == count by (tidemark_namespace, tidemark_cluster, topic) (label_replace(
            max by (namespace, tidemark_cluster, topic, partition) (tidemark_partition_log_end_offset - tidemark_partition_log_start_offset) == 0,
            "tidemark_namespace", "$1", "namespace", "(.*)"
          ))
          or label_replace(
            max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_pending_topic_deletions) > 0
            unless max by (tidemark_namespace, tidemark_cluster) (tidemark_controller_pending_topic_deletions)
            <= count by (tidemark_namespace, tidemark_cluster) (max by (tidemark_namespace, tidemark_cluster, topic) (tidemark_controller_pending_deletion_partitions)),
            "topic", "(unlisted)", "", ""
          )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: topic {{ $labels.topic }} will be deleted with its records'
          description: 'Its Topic resource was deleted. To keep the topic, apply its Topic again before the deadline in status.pendingTopicDeletions of the Cluster.'
          runbook_url: RUNBOOKS/tidemark-topic-deletion-pending.md
      - alert: TidemarkTopicDeletionPending
        # A prune often removes the clients too, so an unused topic is reported as well.
        expr: |-
          max by (tidemark_namespace, tidemark_cluster, topic) (tidemark_controller_pending_deletion_partitions{delay="default"}) > 0
          unless (
            sum by (tidemark_namespace, tidemark_cluster, topic) (label_replace(
              rate(tidemark_topic_bytes_in_total[10m]) + rate(tidemark_topic_bytes_out_total[10m]),
              "tidemark_namespace", "$1", "namespace", "(.*)"
            )) > 0
            and max by (tidemark_namespace, tidemark_cluster, topic) (max_over_time(tidemark_controller_pending_deletion_partitions[5m] offset 10m)) > 0
          )
          unless max by (tidemark_namespace, tidemark_cluster, topic) (tidemark_controller_pending_deletion_partitions)
          == count by (tidemark_namespace, tidemark_cluster, topic) (label_replace(
            max by (namespace, tidemark_cluster, topic, partition) (tidemark_partition_log_end_offset - tidemark_partition_log_start_offset) == 0,
            "tidemark_namespace", "$1", "namespace", "(.*)"
          ))
        for: 1m
        labels:
          severity: info
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: topic {{ $labels.topic }} will be deleted with its records'
          description: 'Its Topic resource was deleted. To keep the topic, apply its Topic again before the deadline in status.pendingTopicDeletions of the Cluster.'
          runbook_url: RUNBOOKS/tidemark-topic-deletion-pending.md
      - alert: TidemarkRollFailed
        expr: |-
          max by (tidemark_namespace, tidemark_cluster) (tidemark_cluster_roll_failed) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.tidemark_namespace }}/{{ $labels.tidemark_cluster }}: a roll failed and was reverted'
          description: 'Brokers run with the previous pod template. The last change to the Cluster is not applied.'
          runbook_url: RUNBOOKS/tidemark-roll-failed.md
      - alert: TidemarkWatchStale
        expr: |-
          max by (namespace, pod, kind) (tidemark_watch_staleness_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.pod }} has had no working watch of kind {{ $labels.kind }} for {{ $value | humanizeDuration }}'
          description: 'The operator does not see changes to these objects.'
          runbook_url: RUNBOOKS/tidemark-watch-stale.md
