# Unit tests of docs/deploy/alerts.yml: promtool test rules src/test/resources/holdfast/alerts-test.yml
rule_files:
  - ../../../../docs/deploy/alerts.yml

evaluation_interval: 1m

tests:
  - name: a healthy cluster, restarted one server after the other, alerts nobody
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a"}', values: '1x120'}
      - {series: 'holdfast_has_primary{job="holdfast", instance="a"}', values: '1x120'}
      - {series: 'holdfast_is_primary{job="holdfast", instance="a"}', values: '1x120'}
      - {series: 'holdfast_failures_tolerated{job="holdfast", instance="a"}', values: '1x60 0 0 0 1x60'}
      - {series: 'holdfast_member_up{job="holdfast", instance="a", server="1"}', values: '1x120'}
      - {series: 'holdfast_member_up{job="holdfast", instance="a", server="2"}', values: '1x60 0 0 0 1x60'}
      - {series: 'holdfast_member_up{job="holdfast", instance="a", server="3"}', values: '1x120'}
      - {series: 'holdfast_primary_changes_total{job="holdfast", instance="a"}', values: '1x60 2 3 4 4x60'}
      - {series: 'holdfast_log_sync_seconds_bucket{job="holdfast", instance="a", le="0.025"}', values: '0+1000x120'}
      - {series: 'holdfast_log_sync_seconds_bucket{job="holdfast", instance="a", le="0.1"}', values: '0+1005x120'}
      - {series: 'holdfast_log_sync_seconds_bucket{job="holdfast", instance="a", le="+Inf"}', values: '0+1005x120'}
      - {series: 'holdfast_disk_free_bytes{job="holdfast", instance="a"}', values: '60000000000-10000000x120'}
      - {series: 'holdfast_disk_size_bytes{job="holdfast", instance="a"}', values: '100000000000x120'}
      - {series: 'holdfast_certificate_expiry_timestamp_seconds{job="holdfast", instance="a", certificate="own"}', values: '2592000x120'}
      - {series: 'holdfast_databases_differing{job="holdfast", instance="a"}', values: '0x120'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 30m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 63m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 110m, exp_samples: []}

  - name: no primary, with one server dead and the other waiting
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a"}', values: '1x10'}
      - {series: 'up{job="holdfast", instance="b"}', values: '1 1 1 0x10'}
      - {series: 'holdfast_has_primary{job="holdfast", instance="a"}', values: '1 1 1 0x10'}
      - {series: 'holdfast_has_primary{job="holdfast", instance="b"}', values: '1 1 1 stale'}
    promql_expr_test:
      - &no_primary
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="HoldfastNoPrimary"}', value: 1}]

  - name: no server answers at all
    interval: 1m
    input_series:
      - {series: 'up{job="holdfast", instance="a"}', values: '0x10'}
      - {series: 'up{job="holdfast", instance="b"}', values: '0x10'}
    promql_expr_test:
      - *no_primary

  - name: one of three servers is down
    interval: 1m
    input_series:
      - {series: 'holdfast_is_primary{job="holdfast", instance="a"}', values: '1x20'}
      - {series: 'holdfast_is_primary{job="holdfast", instance="b"}', values: '0x20'}
      - {series: 'holdfast_failures_tolerated{job="holdfast", instance="a"}', values: '0x20'}
      - {series: 'holdfast_failures_tolerated{job="holdfast", instance="b"}', values: '0x20'}
      - {series: 'holdfast_member_up{job="holdfast", instance="a", server="1"}', values: '1x20'}
      - {series: 'holdfast_member_up{job="holdfast", instance="a", server="2"}', values: '1x20'}
      - {series: 'holdfast_member_up{job="holdfast", instance="a", server="3"}', values: '0x20'}
      # What a backup believes does not count.
      - {series: 'holdfast_member_up{job="holdfast", instance="b", server="1"}', values: '0x20'}
    alert_rule_test:
      - alertname: HoldfastNoFailureTolerated
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: holdfast, severity: warning}
            exp_annotations:
              summary: One more server failure would stop all writes or lose files. Run `status`, and start the servers that are down.
              runbook: docs/REFERENCE.md#when-something-is-wrong
      - {alertname: HoldfastMemberDown, eval_time: 6m, exp_alerts: []}
      - alertname: HoldfastMemberDown
        eval_time: 11m
        exp_alerts:
          - exp_labels: {job: holdfast, server: "3", severity: warning}
            exp_annotations:
              summary: Server 3 is not responding to the primary. Start it; if its disk or machine is lost, `status` shows what to do.
              runbook: docs/REFERENCE.md#a-disk-is-lost

  - name: a single server tolerates no failure, which is no news
    interval: 1m
    input_series:
      - {series: 'holdfast_failures_tolerated{job="holdfast", instance="a"}', values: '0x20'}
      - {series: 'holdfast_member_up{job="holdfast", instance="a", server="1"}', values: '1x20'}
    alert_rule_test:
      - {alertname: HoldfastNoFailureTolerated, eval_time: 15m, exp_alerts: []}

  - name: elections follow each other
    interval: 1m
    input_series:
      - {series: 'holdfast_primary_changes_total{job="holdfast", instance="a"}', values: '1x20 2 3 4 5x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="HoldfastPrimaryChangesOften"}', value: 1}]

  - name: a slow disk
    interval: 1m
    input_series:
      - {series: 'holdfast_log_sync_seconds_bucket{job="holdfast", instance="a", le="0.025"}', values: '0+980x30'}
      - {series: 'holdfast_log_sync_seconds_bucket{job="holdfast", instance="a", le="0.1"}', values: '0+980x30'}
      - {series: 'holdfast_log_sync_seconds_bucket{job="holdfast", instance="a", le="0.5"}', values: '0+1000x30'}
      - {series: 'holdfast_log_sync_seconds_bucket{job="holdfast", instance="a", le="+Inf"}', values: '0+1000x30'}
    alert_rule_test:
      - alertname: HoldfastDiskSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: holdfast, instance: a, severity: warning}
            exp_annotations:
              summary: The 99th percentile of fsync time on a is 300ms. Find out what else uses the disk, or replace it.
              runbook: docs/REFERENCE.md#disks

  - name: one disk is nearly full, the other will be within hours
    interval: 1m
    input_series:
      - {series: 'holdfast_disk_free_bytes{job="holdfast", instance="a"}', values: '9000000000x80'}
      - {series: 'holdfast_disk_size_bytes{job="holdfast", instance="a"}', values: '100000000000x80'}
      - {series: 'holdfast_disk_free_bytes{job="holdfast", instance="b"}', values: '40000000000-200000000x80'}
      - {series: 'holdfast_disk_size_bytes{job="holdfast", instance="b"}', values: '100000000000x80'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="HoldfastDiskFillsUp", instance="a"}', value: 1}
          - {labels: '{alertname="HoldfastDiskFillsUp", instance="b"}', value: 1}

  - name: a disk that was full for ten minutes is freed, and the alert ends with it
    interval: 1m
    input_series:
      - {series: 'holdfast_disk_free_bytes{job="holdfast", instance="a"}', values: '60000000000x60 60000000000-12000000000x5 0x10 59000000000-10000000x60'}
      - {series: 'holdfast_disk_size_bytes{job="holdfast", instance="a"}', values: '100000000000x140'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples: [{labels: '{alertname="HoldfastDiskFillsUp"}', value: 1}]
      - {expr: 'ALERTS', eval_time: 79m, exp_samples: []}
      - {expr: 'ALERTS', eval_time: 84m, exp_samples: []}
      - {expr: 'ALERTS', eval_time: 95m, exp_samples: []}

  - name: a certificate ends in nine days, and two databases differ
    interval: 1m
    input_series:
      - {series: 'holdfast_certificate_expiry_timestamp_seconds{job="holdfast", instance="a", certificate="public"}', values: '777600x80'}
      - {series: 'holdfast_databases_differing{job="holdfast", instance="a"}', values: '1x80'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="HoldfastCertificateEnds"}', value: 1}
          - {labels: '{alertname="HoldfastDatabasesDiffer"}', value: 1}

  - name: only one server makes backups, and its last one is two days old
    interval: 1m
    input_series:
      - {series: 'holdfast_backup_timestamp_seconds{job="holdfast", instance="a"}', values: '0x3000'}
      - {series: 'holdfast_backup_timestamp_seconds{job="holdfast", instance="b"}', values: '3600x3000'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 26h
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 49h
        exp_samples: [{labels: '{alertname="HoldfastBackupOld"}', value: 1}]

  - name: a backup counts while the server that made it is down
    interval: 1m
    input_series:
      - {series: 'holdfast_backup_timestamp_seconds{job="holdfast", instance="a"}', values: '0x3600'}
      - {series: 'holdfast_backup_timestamp_seconds{job="holdfast", instance="b"}', values: '0x1439 86400x60 stale'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30h
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 52h
        exp_samples: [{labels: '{alertname="HoldfastBackupOld"}', value: 1}]

  - name: a server has no web page, and every server says so
    interval: 1m
    input_series:
      - {series: 'holdfast_warning{job="holdfast", instance="a"}', values: '1x80'}
      - {series: 'holdfast_warning{job="holdfast", instance="b"}', values: '1x80'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{alertname="HoldfastWarning"}', value: 1}]

  - name: a primary that cannot commit is critical, also if it keeps losing its role, but not if it recovers at once
    interval: 30s
    input_series:
      - series: 'holdfast_condition{job="holdfast", instance="a", code="COMMIT_STALLED", level="error"}'
        values: '1 stale _x18 1 stale 1 stale 1 stale 1 stale 1x40 stale'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="HoldfastCannotCommit", severity="critical"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 33m
        exp_samples: [{labels: '{alertname="HoldfastCannotCommit"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 37m
        exp_samples: []

  - name: any other error raises one warning per code after 15 minutes
    interval: 1m
    input_series:
      - {series: 'holdfast_condition{job="holdfast", instance="a", code="DISK_FULL", level="error"}', values: '1x20'}
      - {series: 'holdfast_condition{job="holdfast", instance="b", code="DISK_FULL", level="error"}', values: '1x20'}
      - {series: 'holdfast_condition{job="holdfast", instance="b", code="ALONE", level="error"}', values: '1x20'}
      - {series: 'holdfast_condition{job="holdfast", instance="b", code="DISK_LOW", level="warning"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: count by (alertname, code, severity) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="HoldfastError", code="DISK_FULL", severity="warning"}', value: 1}
          - {labels: '{alertname="HoldfastError", code="ALONE", severity="warning"}', value: 1}
