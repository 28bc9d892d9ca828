groups:
  - name: gantry
    rules:
      - alert: GantryDown
        expr: up{job="gantry"} == 0 or absent(up{job="gantry"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot read the metrics of Gantry"
          description: "Run gantry cluster status. If the cluster works, gantry monitor init renews the token and the CA."

      - alert: NodeDown
        expr: gantry_node_up == 0 and gantry_node_drained == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} is down"
          description: "Check the machine, and run gantry doctor on it."

      - alert: ServiceDown
        expr: gantry_service_ready_replicas == 0 and gantry_service_desired_replicas > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service }} has no ready replica"
          description: "Run gantry explain {{ $labels.service }}."

      - alert: ServiceDegraded
        expr: 0 < gantry_service_ready_replicas < gantry_service_desired_replicas
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} lacks replicas"
          description: "Run gantry explain {{ $labels.service }}."

      - alert: ServiceCrashLooping
        expr: gantry_service_crash_looping_replicas > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} is in a crash loop"
          description: "Run gantry explain {{ $labels.service }}."

      - alert: ReleaseFailed
        expr: gantry_service_release_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "The release of {{ $labels.service }} failed"
          description: "Run gantry deployment inspect {{ $labels.stack }}."

      - alert: JobFailed
        expr: gantry_job_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "Job {{ $labels.service }} failed"
          description: "Run gantry logs {{ $labels.service }}."

      - alert: BackupFailed
        expr: gantry_backup_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "The backup of {{ $labels.name }} failed"
          description: "Run gantry events --filter type=backup.failed."

      - alert: CertificateExpiring
        expr: gantry_certificate_expiry_timestamp_seconds - time() < clamp_max((gantry_certificate_expiry_timestamp_seconds - gantry_certificate_start_timestamp_seconds) / 4, 14 * 86400)
        labels: {severity: warning}
        annotations:
          summary: "Certificate {{ $labels.name }} expires soon"
          description: "Run gantry certificate ls."

      - alert: DiskFilling
        expr: gantry_node_disk_used_bytes / (gantry_node_disk_bytes > 0) > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of node {{ $labels.node }} is filling up"
          description: "Free some space. gantry image prune removes unused images."

      - alert: MemoryLow
        expr: gantry_node_memory_used_bytes / (gantry_node_memory_bytes > 0) > 0.92
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has little free memory"
          description: "Run gantry top."

      - alert: IngressErrors
        expr: rate(gantry_ingress_failures_total[5m]) / (rate(gantry_ingress_requests_total[5m]) > 0.1) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 5 % of the requests to {{ $labels.service }} fail"
          description: "Run gantry logs {{ $labels.service }}."

      - alert: TargetDown
        expr: up{job!="gantry"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "Run gantry monitor status."
