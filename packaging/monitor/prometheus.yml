global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yml]

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]

scrape_configs:
  # The leading manager. Only this job sends Gantry's token to its targets.
  - job_name: gantry
    authorization: &token {credentials_file: /run/secrets/token}
    tls_config: &ca {ca_file: /etc/prometheus/gantry-ca.pem}
    # One line for each manager. Any of them can answer.
    http_sd_configs: &managers
      - {url: "https://MANAGER/v1/prometheus/targets?networks=monitor_default,monitor_scrape", refresh_interval: 10s, authorization: *token, tls_config: *ca}
    relabel_configs:
      - {source_labels: [__meta_gantry_role], regex: leader, action: keep}

  # All tasks with the label prometheus.io/scrape=true. The label job is the full name of their service.
  - job_name: tasks
    http_sd_configs: *managers
    relabel_configs:
      - {source_labels: [__meta_gantry_role], regex: task, action: keep}
      - {source_labels: [service], regex: monitor_cadvisor, action: drop}

  # The labels stack and service are those of the measured container, not those of cAdvisor.
  - job_name: containers
    # With cAdvisor's own timestamps, a removed container would stay in queries for five minutes.
    honor_timestamps: false
    http_sd_configs: *managers
    relabel_configs:
      - {source_labels: [service], regex: monitor_cadvisor, action: keep}
      - {regex: stack|service, action: labeldrop}
    metric_relabel_configs:
      - {source_labels: [container_label_dev_gantry_stack], target_label: stack}
      - {source_labels: [container_label_com_docker_swarm_service_name], target_label: service}
      - {regex: container_label_.*, action: labeldrop}
