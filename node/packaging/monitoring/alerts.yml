# Alerting rules for Prometheus. They expect one cluster in a scrape job with the name janua.
groups:
  - name: janua
    rules:
      # This covers every warning of the status. The other rules report the urgent ones sooner.
      - alert: JanuaProblem
        expr: max by (job, type) (janua_problems) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The cluster has a problem of the type {{ $labels.type }}
          description: "`janua cluster status` and the console's overview name it."

      - alert: JanuaNodeDown
        expr: up{job="janua"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}
          description: Check the service and its log.

      - alert: JanuaNotScraped
        expr: absent(up{job="janua"} == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Prometheus reaches no node
          description: Check the nodes, and the scrape job with the name janua.

      - alert: JanuaNodeNotReady
        expr: janua_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: GET /health/ready lists the reasons.

      - alert: JanuaNodeUnreachable
        expr: janua_cluster_nodes - janua_cluster_nodes_reachable > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not reach every node"
          description: "`janua cluster status` names the nodes. A further failure may cost the quorum."

      - alert: JanuaZoneHoldsMajority
        expr: max(janua_cluster_shards_with_zone_majority) > 0 and max(janua_cluster_zones) > 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The loss of one zone would stop {{ $value }} shards
          description: "`janua cluster status` names the zone. Run nodes in three zones, with at least three replicas."

      - alert: JanuaQuorumLost
        expr: janua_cluster_shards_without_quorum > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has shards without a quorum"
          description: >-
            Their tenants receive 503. Restart the nodes that `janua cluster status` names.
            If they are lost for good, run `janua cluster recover` on a remaining, running node.

      - alert: JanuaRecoveryUnfinished
        expr: max by (job) (janua_shards_recovering) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: Recovered shards still answer 503
          description: Their sessions and keys have not ended yet. Run `janua cluster status`, and read the logs of the leaders.

      - alert: JanuaTenantsLost
        expr: sum by (job) (janua_tenants_lost) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} tenants have no data after a recovery"
          description: >-
            They receive 503. GET /admin/tenants lists them with the status lost.
            DELETE /admin/tenants/ID frees the id and the slug of one.

      - alert: JanuaShardWithoutLeader
        expr: count by (job) (max by (job, shard) (janua_shard_leader) == 0)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Some shards have no leader
          description: Run `janua cluster status`. Check the clocks and disks of the nodes.

      - alert: JanuaReplicaBehind
        expr: janua_replicas_behind > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Replicas on {{ $labels.instance }} are behind their leaders
          description: "`janua cluster status` names the replica. Check its disk and network."

      - alert: JanuaFrequentElections
        expr: changes(janua_raft_elections_total[15m]) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} starts elections again and again"
          description: Check the network, and whether the machines are overloaded.

      - alert: JanuaStorageStopped
        expr: janua_storage_poisoned_total + janua_storage_stopped_total > 0
        labels: { severity: critical }
        annotations:
          summary: The storage of {{ $labels.instance }} has stopped
          description: The log names the reason. Repair the disk, and restart the node.

      - alert: JanuaStorageDamaged
        expr: increase(janua_storage_damage_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damaged state or a damaged log file"
          description: The node repairs the damage. Check its disk.

      - alert: JanuaReplicasDiffer
        expr: janua_replicas_differing > 0
        labels: { severity: critical }
        annotations:
          summary: Replicas of {{ $labels.instance }} differ from those of another node
          description: >-
            `janua cluster status` names the nodes. The difference ends by itself if a majority of witnesses agrees
            and all nodes run the same version. Otherwise, follow "Replicas that differ" in the recovery guide.

      - alert: JanuaReplicaQuarantined
        expr: janua_replicas_quarantined > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Bad replicas on {{ $labels.instance }} are not being rebuilt
          description: Their shards have no leader without them. Run `janua cluster status`, and start the missing nodes.

      - alert: JanuaReplicaRebuilt
        expr: increase(janua_replicas_rebuilt_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has discarded a bad replica, to rebuild it from the leader"
          description: >-
            Run `janua cluster status`, and check the memory and the disk of this machine.
            For a bug report, copy snapshots/shard-N.report from the data directory before the next compaction.

      - alert: JanuaDiskFillingUp
        expr: janua_disk_room_bytes / janua_disk_usable_room_bytes < 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} has used half of its room
          description: Enlarge the disk before only its reserve is left.

      - alert: JanuaDiskFull
        expr: janua_disk_full == 1
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} has only its reserve left
          description: Changes receive 507 insufficient_storage. Logins use up the reserve. Enlarge the disk.

      - alert: JanuaDiskSlow
        expr: rate(janua_log_sync_seconds_sum[5m]) / rate(janua_log_sync_seconds_count[5m]) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A log sync of {{ $labels.instance }} takes more than 250 ms on average
          description: Every write waits for it.

      # The threshold is twice a backup.interval of one hour, or of one day with continuous backup. Adapt it to yours.
      - alert: JanuaBackupTooOld
        expr: >-
          min by (job) (janua_backup_age_seconds) > 2 * 86400
          or (min by (job) (janua_backup_age_seconds) > 2 * 3600 unless count by (job) (janua_backup_lag_seconds))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last complete backup is too old
          description: GET /admin/backups lists the failures.

      - alert: JanuaBackupLags
        expr: max by (job) (janua_backup_lag_seconds) >= 300
        labels: { severity: warning }
        annotations:
          summary: The store of backups lacks writes that are five minutes old
          description: Run `janua cluster status`.

      - alert: JanuaBackupFailing
        expr: max by (job) (janua_backup_failing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A backup has failed or is missing, or an old one cannot be deleted
          description: Run `janua cluster status`.

      - alert: JanuaBackupMissing
        expr: count by (job) (janua_ready) unless count by (job) (janua_backup_age_seconds)
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The cluster has no backup
          description: Set backup.interval, and backup.directory or backup.bucket.

      - alert: JanuaDeliveriesPaused
        expr: max by (job) (janua_deliveries_paused) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Backups, webhooks and mail are paused after a restore
          description: Run `janua cluster resume`.

      # Webhooks of organizations are left out, because anybody may be able to create one.
      - alert: JanuaWebhookBacklog
        expr: |
          max by (job) (janua_webhook_backlog_age_seconds{owner!="organization"}) > 900
            or sum by (job) (janua_webhook_backlog_events{owner!="organization"}) > 1000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The events of a webhook are not being delivered in time
          description: The leader's log names the webhook. Check its receiver, and limits.webhook_delivery.

      - alert: JanuaTaskFailed
        expr: increase(janua_task_panics_total[1h]) > 0 or increase(janua_actor_failures_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: A bug has interrupted background work
          description: The status of the cluster names the task, and the node's log has the cause.

      - alert: JanuaMailFailing
        expr: max by (job) (janua_problems{type="mail"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The mail server accepts no mail
          description: GET /admin/mail has its reply.

      # A single failure leaves the range before the alert fires.
      - alert: JanuaLdapRunsFailing
        expr: sum by (job) (increase(janua_ldap_runs_total{outcome="failed"}[1h])) > 0
        for: 65m
        labels: { severity: warning }
        annotations:
          summary: The synchronization of an LDAP directory fails repeatedly
          description: The leader's log names the connection and the reason. People who have left may keep their access.

      - alert: JanuaCompactionFailing
        expr: janua_storage_compaction_failing == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot purge deleted data"
          description: Its log has the reason. A compaction needs free space for a copy of the records.

      - alert: JanuaCertificateExpiring
        expr: janua_tls_certificate_expiry_seconds - time() < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }} expires within 14 days
          description: Renew it. The node loads the new file without a restart.

      - alert: JanuaCertificateFailing
        expr: max by (job) (janua_certificates_failed) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: An automatic certificate cannot be obtained or renewed
          description: Run janua certificate list for the host and the authority's error.

      - alert: JanuaServerErrors
        expr: |
          sum by (job) (rate(janua_http_requests_total{status=~"5..", route!~"/health.*"}[5m]))
            / sum by (job) (rate(janua_http_requests_total{route!~"/health.*|/metrics"}[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: More than 5 % of the requests fail
          description: Run `janua cluster status`, and read the logs of the nodes.

      - alert: JanuaLoginsFailing
        expr: |
          sum by (job) (rate(janua_logins_total{outcome="failure"}[5m])) > 1
            > sum by (job) (rate(janua_logins_total{outcome="success"}[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Most logins fail, more than one per second
          description: Somebody may be guessing passwords. The audit log has the addresses.
