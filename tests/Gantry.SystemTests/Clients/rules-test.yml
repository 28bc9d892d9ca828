# For `promtool test rules`, beside the rules of packaging/monitor. Each rule fires for "a", and for no other series.
rule_files: [rules.yml]
tests:
  - input_series:
      - {series: 'up{job="gantry"}', values: 0x20}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="GantryDown", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{job="gantry"}', value: 1}]
  - input_series:
      - {series: 'gantry_node_up{node="a"}', values: 0x20}
      - {series: 'gantry_node_drained{node="a"}', values: 0x20}
      - {series: 'gantry_node_up{node="drained"}', values: 0x20}
      - {series: 'gantry_node_drained{node="drained"}', values: 1x20}
    promql_expr_test:
      - expr: count by (node) (ALERTS{alertname="NodeDown", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{node="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_service_ready_replicas{service="a"}', values: 0x20}
      - {series: 'gantry_service_desired_replicas{service="a"}', values: 2x20}
      - {series: 'gantry_service_ready_replicas{service="stopped"}', values: 0x20}
      - {series: 'gantry_service_desired_replicas{service="stopped"}', values: 0x20}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertname="ServiceDown", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{service="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_service_ready_replicas{service="a"}', values: 1x20}
      - {series: 'gantry_service_desired_replicas{service="a"}', values: 2x20}
      - {series: 'gantry_service_ready_replicas{service="recovers"}', values: 1 1 2x18}
      - {series: 'gantry_service_desired_replicas{service="recovers"}', values: 2x20}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertname="ServiceDegraded", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{service="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_service_crash_looping_replicas{service="a"}', values: 1x20}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertname="ServiceCrashLooping", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{service="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_service_release_failed{service="a"}', values: 1x20}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertname="ReleaseFailed", alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{service="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_job_failed{service="a"}', values: 1x20}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertname="JobFailed", alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{service="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_backup_failed{name="a"}', values: 1x20}
    promql_expr_test:
      - expr: count by (name) (ALERTS{alertname="BackupFailed", alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{name="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_certificate_start_timestamp_seconds{name="a"}', values: -7000000x20}
      - {series: 'gantry_certificate_expiry_timestamp_seconds{name="a"}', values: 500000x20}
      - {series: 'gantry_certificate_start_timestamp_seconds{name="short-lived"}', values: 0x20}
      - {series: 'gantry_certificate_expiry_timestamp_seconds{name="short-lived"}', values: 500000x20}
    promql_expr_test:
      - expr: count by (name) (ALERTS{alertname="CertificateExpiring", alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{name="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_node_disk_used_bytes{node="a"}', values: 90x20}
      - {series: 'gantry_node_disk_bytes{node="a"}', values: 100x20}
      - {series: 'gantry_node_disk_used_bytes{node="unknown"}', values: 90x20}
      - {series: 'gantry_node_disk_bytes{node="unknown"}', values: 0x20}
    promql_expr_test:
      - expr: count by (node) (ALERTS{alertname="DiskFilling", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{node="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_node_memory_used_bytes{node="a"}', values: 95x20}
      - {series: 'gantry_node_memory_bytes{node="a"}', values: 100x20}
    promql_expr_test:
      - expr: count by (node) (ALERTS{alertname="MemoryLow", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{node="a"}', value: 1}]
  - input_series:
      - {series: 'gantry_ingress_requests_total{service="a"}', values: 0+600x20}
      - {series: 'gantry_ingress_failures_total{service="a"}', values: 0+60x20}
      - {series: 'gantry_ingress_requests_total{service="idle"}', values: 0+1x20}
      - {series: 'gantry_ingress_failures_total{service="idle"}', values: 0+1x20}
    promql_expr_test:
      - expr: count by (service) (ALERTS{alertname="IngressErrors", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{service="a"}', value: 1}]
  - input_series:
      - {series: 'up{job="a"}', values: 0x20}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="TargetDown", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{job="a"}', value: 1}]
