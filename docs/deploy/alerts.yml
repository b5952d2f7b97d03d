# Alert rules for Prometheus. They expect the servers in a job named "holdfast" (docs/OPERATING.md, Go live).
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNoPrimary
        # An unreachable server counts as having no primary.
        expr: max by (job) (holdfast_has_primary or 0 * up{job="holdfast"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Nobody can write. Run `status`; it names the servers to start.
          runbook: docs/REFERENCE.md#no-primary

      - alert: HoldfastCannotCommit
        # Looks back, because such a primary may lose and regain its role every few seconds.
        expr: max by (job) (max_over_time(holdfast_condition{code="COMMIT_STALLED"}[90s])) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: There is a primary, but it cannot commit writes. Run `status`; it says why.
          runbook: docs/REFERENCE.md#when-something-is-wrong

      - alert: HoldfastNoFailureTolerated
        # Clusters of one or two servers never tolerate a failure.
        expr: >-
          max by (job) (holdfast_failures_tolerated) == 0
          and on (job) max by (job) (count by (job, instance) (holdfast_member_up)) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: One more server failure would stop all writes or lose files. Run `status`, and start the servers that are down.
          runbook: docs/REFERENCE.md#when-something-is-wrong

      - alert: HoldfastMemberDown
        expr: min by (job, server) (holdfast_member_up and on (job, instance) holdfast_is_primary == 1) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Server {{ $labels.server }} is not responding to the primary. Start it; if its disk or machine is lost, `status` shows what to do.
          runbook: docs/REFERENCE.md#a-disk-is-lost

      - alert: HoldfastPrimaryChangesOften
        # A rolling restart of three servers causes up to three changes.
        expr: max by (job) (increase(holdfast_primary_changes_total[15m])) >= 4
        labels:
          severity: warning
        annotations:
          summary: The primary has changed {{ $value | printf "%.0f" }} times in 15 minutes. The servers' logs say why each election began; on a slow network raise `election.timeout`.
          runbook: docs/REFERENCE.md#when-something-is-wrong

      - alert: HoldfastDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(holdfast_log_sync_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The 99th percentile of fsync time on {{ $labels.instance }} is {{ $value | humanizeDuration }}. Find out what else uses the disk, or replace it.
          runbook: docs/REFERENCE.md#disks

      - alert: HoldfastDiskFillsUp
        # Extrapolates from both the last hour and the last ten minutes, so that the alert resolves soon after space is
        # freed.
        expr: >-
          holdfast_disk_free_bytes / holdfast_disk_size_bytes < 0.1
          or (
            holdfast_disk_free_bytes < 4 * (holdfast_disk_free_bytes offset 1h - holdfast_disk_free_bytes)
            and holdfast_disk_free_bytes < 24 * (holdfast_disk_free_bytes offset 10m - holdfast_disk_free_bytes)
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.instance }} is nearly full, or will be within 4 hours. Free space or enlarge it; the server resumes automatically.
          runbook: docs/REFERENCE.md#disks

      - alert: HoldfastCertificateEnds
        expr: holdfast_certificate_expiry_timestamp_seconds - time() < 20 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. `status` says why it was not renewed. If `tls.certificate` names it, renew that file and `tls.key`; the server reloads them automatically.
          runbook: docs/OPERATING.md#the-web-client

      - alert: HoldfastDatabasesDiffer
        expr: holdfast_databases_differing > 0
        labels:
          severity: critical
        annotations:
          summary: The database of {{ $value }} server(s) differs from the primary's, because of disk corruption or a bug. Run `status`; it says which one, and whether it is being repaired.
          runbook: docs/REFERENCE.md#databases-differ

      - alert: HoldfastBackupOld
        # Applies unless `backup.dir` is off. One server makes the backup for the whole cluster, and may be down now.
        expr: time() - max by (job) (max_over_time(holdfast_backup_timestamp_seconds[26h])) > 26 * 3600
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: No backup has completed in the last 26 hours. Run `status` or check the server logs for the reason.
          runbook: docs/OPERATING.md#backups

      - alert: HoldfastError
        # Every server reports the others' conditions too, so this is one alert per code.
        expr: max by (job, code) (holdfast_condition{level="error", code!="COMMIT_STALLED"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The cluster has reported {{ $labels.code }} for 15 minutes. Run `status`; it says what is wrong and what to do.
          runbook: docs/REFERENCE.md#conditions

      - alert: HoldfastWarning
        # Covers conditions without their own alert, such as an unreadable certificate, a web port that failed to open,
        # or clock skew.
        expr: max by (job) (holdfast_warning) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The cluster has reported a warning for an hour. Run `status`; it says what is wrong and what to do.
          runbook: docs/REFERENCE.md#when-something-is-wrong
