# Run with `promtool test rules`. Each test has one fault, and lists all alerts that fire.
rule_files: [alerts.yml]

tests:
  - name: one node is down
    interval: 1m
    input_series:
      - { series: 'up{job="janua", instance="a"}', values: 1x4 0x60 }
      - { series: 'up{job="janua", instance="b"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="JanuaNodeDown"}', value: 1 }]

  - name: no node is scraped
    interval: 1m
    input_series:
      - { series: 'up{job="janua", instance="a"}', values: 1x4 stale }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="JanuaNotScraped"}', value: 1 }]

  - name: a node is not ready
    interval: 1m
    input_series:
      - { series: 'janua_ready{job="janua", instance="a"}', values: 1x4 0x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="JanuaNodeNotReady"}', value: 1 }]

  - name: a node is cut off
    interval: 1m
    input_series:
      - { series: 'janua_cluster_nodes{job="janua", instance="a"}', values: 3x64 }
      - { series: 'janua_cluster_nodes_reachable{job="janua", instance="a"}', values: 3x4 2x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="JanuaNodeUnreachable"}', value: 1 }]

  - name: one of two zones holds a majority
    interval: 1m
    input_series:
      - { series: 'janua_cluster_zones{job="janua", instance="a"}', values: 3x4 2x60 }
      - { series: 'janua_cluster_shards_with_zone_majority{job="janua", instance="a"}', values: 0x4 16x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 36m
        exp_samples: [{ labels: '{alertname="JanuaZoneHoldsMajority"}', value: 1 }]

  - name: the quorum is lost
    interval: 1m
    input_series:
      - { series: 'janua_cluster_shards_without_quorum{job="janua", instance="a"}', values: 0x4 16x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="JanuaQuorumLost"}', value: 1 }]

  - name: a recovery does not finish
    interval: 1m
    input_series:
      - { series: 'janua_shards_recovering{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="JanuaRecoveryUnfinished"}', value: 1 }]

  - name: a recovery has lost tenants
    interval: 1m
    input_series:
      - { series: 'janua_tenants_lost{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="JanuaTenantsLost"}', value: 1 }]

  - name: a shard has no leader
    interval: 1m
    input_series:
      - { series: 'janua_shard_leader{job="janua", instance="a", shard="0"}', values: 1x4 0x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="JanuaShardWithoutLeader"}', value: 1 }]

  - name: a replica is behind
    interval: 1m
    input_series:
      - { series: 'janua_replicas_behind{job="janua", instance="a"}', values: 0x4 2x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="JanuaReplicaBehind"}', value: 1 }]

  - name: a webhook is late, at first only that of an organization
    interval: 1m
    input_series:
      - { series: 'janua_webhook_backlog_age_seconds{job="janua", owner="organization"}', values: 9000x60 }
      - { series: 'janua_webhook_backlog_age_seconds{job="janua", owner="tenant"}', values: 0+60x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 27m
        exp_samples: [{ labels: '{alertname="JanuaWebhookBacklog"}', value: 1 }]

  - name: elections repeat
    interval: 1m
    input_series:
      - { series: 'janua_raft_elections_total{job="janua", instance="a"}', values: 16x4 17+1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="JanuaFrequentElections"}', value: 1 }]

  - name: a write to the disk has failed
    interval: 1m
    input_series:
      - { series: 'janua_storage_poisoned_total{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'janua_storage_stopped_total{job="janua", instance="a"}', values: 0x64 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="JanuaStorageStopped"}', value: 1 }]

  - name: replicas differ
    interval: 1m
    input_series:
      - { series: 'janua_replicas_differing{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="JanuaReplicasDiffer"}', value: 1 }]

  - name: a replica stays in quarantine
    interval: 1m
    input_series:
      - { series: 'janua_replicas_quarantined{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="JanuaReplicaQuarantined"}', value: 1 }]

  - name: a replica is rebuilt
    interval: 1m
    input_series:
      - { series: 'janua_replicas_rebuilt_total{job="janua", instance="a"}', values: 0x4 1x65 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="JanuaReplicaRebuilt"}', value: 1 }]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 66m
        exp_samples: []

  - name: state is damaged
    interval: 1m
    input_series:
      - { series: 'janua_storage_damage_total{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="JanuaStorageDamaged"}', value: 1 }]

  - name: the disk fills up
    interval: 1m
    input_series:
      - { series: 'janua_disk_room_bytes{job="janua", instance="a"}', values: 51x4 49x60 }
      - { series: 'janua_disk_usable_room_bytes{job="janua", instance="a"}', values: 100x64 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="JanuaDiskFillingUp"}', value: 1 }]

  - name: only the reserve of the disk is left
    interval: 1m
    input_series:
      - { series: 'janua_disk_full{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="JanuaDiskFull"}', value: 1 }]

  - name: the disk is slow
    interval: 1m
    input_series:
      - { series: 'janua_log_sync_seconds_sum{job="janua", instance="a"}', values: 0+1x4 100+100x60 }
      - { series: 'janua_log_sync_seconds_count{job="janua", instance="a"}', values: 0+100x64 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="JanuaDiskSlow"}', value: 1 }]

  - name: backups have stopped
    interval: 1m
    input_series:
      - { series: 'janua_backup_age_seconds{job="janua", instance="a"}', values: 3600x4 7260+60x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="JanuaBackupTooOld"}', value: 1 }]

  - name: continuous backup lags after a daily backup
    interval: 1m
    input_series:
      - { series: 'janua_backup_age_seconds{job="janua", instance="a"}', values: 36000+60x70 }
      - { series: 'janua_backup_lag_seconds{job="janua", instance="a"}', values: 0+60x70 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="JanuaBackupLags"}', value: 1 }]

  - name: backups fail
    interval: 1m
    input_series:
      - { series: 'janua_backup_failing{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="JanuaBackupFailing"}', value: 1 }]

  - name: no backup exists
    interval: 1m
    input_series:
      - { series: 'janua_ready{job="janua", instance="a"}', values: 1x70 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: [{ labels: '{alertname="JanuaBackupMissing"}', value: 1 }]

  - name: nobody has resumed deliveries
    interval: 1m
    input_series:
      - { series: 'janua_deliveries_paused{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="JanuaDeliveriesPaused"}', value: 1 }]

  - name: a task panics
    interval: 1m
    input_series:
      - { series: 'janua_task_panics_total{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="JanuaTaskFailed"}', value: 1 }]

  - name: the mail server fails
    interval: 1m
    input_series:
      - { series: 'janua_problems{job="janua", instance="a", type="mail"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="JanuaMailFailing"}', value: 1 }]

  - name: the public URL leads to another cluster
    interval: 1m
    input_series:
      - { series: 'janua_problems{job="janua", instance="a", type="public_url"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="JanuaProblem"}', value: 1 }]

  - name: LDAP runs fail
    interval: 1m
    input_series:
      - { series: 'janua_ldap_runs_total{job="janua", instance="a", outcome="failed"}', values: 0+1x80 }
      - { series: 'up{job="janua", instance="a"}', values: 1x80 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{alertname="JanuaLdapRunsFailing"}', value: 1 }]

  - name: compactions fail
    interval: 1m
    input_series:
      - { series: 'janua_storage_compaction_failing{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="JanuaCompactionFailing"}', value: 1 }]

  - name: the certificate expires
    interval: 1m
    input_series:
      - { series: 'janua_tls_certificate_expiry_seconds{job="janua", instance="a"}', values: 7776000x4 864000x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="JanuaCertificateExpiring"}', value: 1 }]

  - name: the orders of a certificate fail
    interval: 1m
    input_series:
      - { series: 'janua_certificates_failed{job="janua", instance="a"}', values: 0x4 1x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: '{alertname="JanuaCertificateFailing"}', value: 1 }]

  - name: requests fail
    interval: 1m
    input_series:
      - { series: 'janua_http_requests_total{job="janua", instance="a", route="/auth/login", status="200"}', values: 0+100x64 }
      - { series: 'janua_http_requests_total{job="janua", instance="a", route="/auth/login", status="503"}', values: 0x4 20+20x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="JanuaServerErrors"}', value: 1 }]

  - name: passwords are guessed
    interval: 1m
    input_series:
      - { series: 'janua_logins_total{job="janua", instance="a", outcome="success"}', values: 0+60x64 }
      - { series: 'janua_logins_total{job="janua", instance="a", outcome="failure"}', values: 0+6x4 600+600x60 }
      - { series: 'up{job="janua", instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="JanuaLoginsFailing"}', value: 1 }]

  - name: a healthy cluster with a restart
    interval: 1m
    input_series:
      - { series: 'up{job="janua", instance="a"}', values: 1x80 0x1 1x10 }
      - { series: 'janua_ready{job="janua", instance="a"}', values: 1x82 0 1x10 }
      - { series: 'janua_cluster_nodes{job="janua", instance="a"}', values: 3x95 }
      - { series: 'janua_cluster_nodes_reachable{job="janua", instance="a"}', values: 3x82 1 3x10 }
      - { series: 'janua_cluster_shards_without_quorum{job="janua", instance="a"}', values: 0x82 16 0x10 }
      - { series: 'janua_shard_leader{job="janua", instance="a", shard="0"}', values: 1x82 0 1x10 }
      - { series: 'janua_replicas_behind{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_replicas_differing{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_replicas_quarantined{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_replicas_rebuilt_total{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_shards_recovering{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_tenants_lost{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_raft_elections_total{job="janua", instance="a"}', values: 16x82 0 16x10 }
      - { series: 'janua_storage_poisoned_total{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_storage_stopped_total{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_storage_damage_total{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_disk_room_bytes{job="janua", instance="a"}', values: 51x95 }
      - { series: 'janua_disk_usable_room_bytes{job="janua", instance="a"}', values: 100x95 }
      - { series: 'janua_log_sync_seconds_sum{job="janua", instance="a"}', values: 0+1x95 }
      - { series: 'janua_log_sync_seconds_count{job="janua", instance="a"}', values: 0+100x95 }
      - { series: 'janua_backup_age_seconds{job="janua", instance="a"}', values: 0+60x60 0+60x35 }
      - { series: 'janua_deliveries_paused{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_problems{job="janua", instance="a", type="mail"}', values: 0x95 }
      - { series: 'janua_tls_certificate_expiry_seconds{job="janua", instance="a"}', values: 7776000x95 }
      - { series: 'janua_certificates_failed{job="janua", instance="a"}', values: 0x95 }
      - { series: 'janua_http_requests_total{job="janua", instance="a", route="/auth/login", status="200"}', values: 0+100x95 }
      - { series: 'janua_http_requests_total{job="janua", instance="a", route="/auth/login", status="503"}', values: 0+1x95 }
      - { series: 'janua_logins_total{job="janua", instance="a", outcome="success"}', values: 0+600x95 }
      - { series: 'janua_logins_total{job="janua", instance="a", outcome="failure"}', values: 0+90x95 }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[90m])
        eval_time: 90m
        exp_samples: []
