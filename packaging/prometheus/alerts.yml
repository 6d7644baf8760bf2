# Alerts for Prometheus: rule_files: [alerts.yml]. Each has its page in docs/operations.md, "Alerts".
groups:
  - name: kalamdb
    rules:
      - alert: KalamDBDown
        expr: up{job="kalamdb"} == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} does not answer", page: "docs/operations.md#alert-down"}
      - alert: KalamDBNoLeader
        expr: kalamdb_cluster_has_leader == 0
        for: 30s
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} knows no leader of its cluster", page: "docs/operations.md#alert-no-leader"}
      - alert: KalamDBNodeMissing
        expr: kalamdb_cluster_nodes_offline + kalamdb_cluster_nodes_catching_up > 0
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "A node is offline or far behind its leader {{ $labels.instance }}", page: "docs/operations.md#alert-node-missing"}
      - alert: KalamDBFewVoters
        expr: kalamdb_cluster_voters < 3 and kalamdb_cluster_is_leader == 1
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "The cluster of {{ $labels.instance }} stops when one more node is lost", page: "docs/operations.md#alert-few-voters"}
      - alert: KalamDBDiskFails
        expr: kalamdb_rocksdb_writes_stopped == 1
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} cannot write to its disk", page: "docs/operations.md#alert-disk-fails"}
      - alert: KalamDBDiskFull
        expr: kalamdb_disk_free_bytes / kalamdb_disk_total_bytes < 0.1
        for: 5m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} has little room on its disk", page: "docs/operations.md#alert-disk-full"}
      - alert: KalamDBErrors
        expr: rate(kalamdb_sql_errors_total{cause=~"internal|storage"}[5m]) > 0.02
        for: 2m
        labels: {severity: page}
        annotations: {summary: "Statements fail on {{ $labels.instance }} through no fault of theirs", page: "docs/operations.md#alert-errors"}
      - alert: KalamDBOverload
        expr: rate(kalamdb_sql_errors_total{cause="overload"}[5m]) > 0.1
        for: 5m
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} refuses statements: more come than it can do", page: "docs/operations.md#alert-overload"}
      - alert: KalamDBMemoryShort
        expr: kalamdb_memory_physical_footprint_bytes / (kalamdb_memory_budget_bytes > 0) > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} is close to its memory budget", page: "docs/operations.md#alert-memory"}
      - alert: KalamDBSlowWrites
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(kalamdb_sql_request_duration_seconds_bucket{kind="insert"}[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "Inserts take long on {{ $labels.instance }}", page: "docs/operations.md#alert-slow-writes"}
      - alert: KalamDBSlowClients
        expr: delta(kalamdb_slow_clients_closed[10m]) > 10
        labels: {severity: ticket}
        annotations: {summary: "Clients of {{ $labels.instance }} do not read what they follow", page: "docs/operations.md#alert-slow-clients"}
      - alert: KalamDBCertificateExpires
        expr: kalamdb_tls_certificate_expires_seconds - time() < 7 * 86400
        labels: {severity: ticket}
        annotations: {summary: "The certificate of {{ $labels.instance }} expires within a week", page: "docs/operations.md#alert-certificate"}
      - alert: KalamDBJobsFail
        expr: delta(kalamdb_jobs_failed[1h]) > 0
        labels: {severity: ticket}
        annotations: {summary: "A background job failed on {{ $labels.instance }}", page: "docs/operations.md#alert-jobs"}
      - alert: KalamDBClockJumped
        expr: delta(kalamdb_clock_regressions[1h]) + delta(kalamdb_clock_leaps[1h]) > 0
        labels: {severity: ticket}
        annotations: {summary: "The clock of {{ $labels.instance }} jumped", page: "docs/operations.md#alert-clock"}
