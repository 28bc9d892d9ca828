# The monitor stack. `gantry monitor init` deploys these files, and keeps your changes to them.
#
# Only Grafana has a login. All ports are therefore published on the loopback address of the nodes.
name: monitor

x-prefer-manager: &prefer-manager
  prefer:
    - {constraint: node.role == manager, weight: 100}

services:
  prometheus:
    image: prom/prometheus:v3.13.1
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=30d
      - --storage.tsdb.retention.size=10GB
    ports: ["127.0.0.1:9090:9090"]
    networks: [default, scrape]
    volumes: ["prometheus:/prometheus"]
    secrets: [token]
    configs:
      - {source: prometheus, target: /etc/prometheus/prometheus.yml}
      - {source: rules, target: /etc/prometheus/rules.yml}
      - {source: ca, target: /etc/prometheus/gantry-ca.pem}
    labels: {prometheus.io/scrape: "true", prometheus.io/port: "9090"}
    x-gantry:
      <<: *prefer-manager
      # After a crash, Prometheus replays its log before it is ready.
      probe: {http: {port: 9090, path: /-/ready}, start_period: 15m}

  alertmanager:
    image: prom/alertmanager:v0.33.1
    command:
      - --config.file=/etc/alertmanager/alertmanager.yml
      - --storage.path=/alertmanager
      - --cluster.listen-address=
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["alertmanager:/alertmanager"]
    configs:
      - {source: alertmanager, target: /etc/alertmanager/alertmanager.yml}
    labels: {prometheus.io/scrape: "true", prometheus.io/port: "9093"}
    x-gantry:
      <<: *prefer-manager
      probe: {http: {port: 9093, path: /-/ready}}

  grafana:
    image: grafana/grafana:13.1.0
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana_password
      GF_USERS_ALLOW_SIGN_UP: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/cluster.json
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["grafana:/var/lib/grafana"]
    secrets: [grafana_password]
    configs:
      - {source: grafana_datasources, target: /etc/grafana/provisioning/datasources/gantry.yml}
      - {source: grafana_dashboards, target: /etc/grafana/provisioning/dashboards/gantry.yml}
      - {source: dashboard_cluster, target: /etc/grafana/dashboards/cluster.json}
      - {source: dashboard_service, target: /etc/grafana/dashboards/service.json}
      - {source: dashboard_ingress, target: /etc/grafana/dashboards/ingress.json}
    labels: {prometheus.io/scrape: "true", prometheus.io/port: "3000"}

  loki:
    image: grafana/loki:3.7.8
    command: [-config.file=/etc/loki/loki.yml]
    ports: ["127.0.0.1:3100:3100"]
    volumes: ["loki:/loki"]
    configs:
      - {source: loki, target: /etc/loki/loki.yml}
    labels: {prometheus.io/scrape: "true", prometheus.io/port: "3100"}

  # Sends the logs of containers and of the system to Loki.
  alloy:
    image: grafana/alloy:v1.16.1
    command:
      - run
      - --disable-reporting
      - --server.http.listen-addr=0.0.0.0:12345
      - --storage.path=/var/lib/alloy/data
      - /etc/alloy/config.alloy
    environment:
      NODE: "{{.Node.Hostname}}"
    volumes:
      - alloy:/var/lib/alloy/data
      - ${MONITOR_DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock:ro
      - /var/log:/var/log:ro
    configs:
      - {source: alloy, target: /etc/alloy/config.alloy}
    labels: {prometheus.io/scrape: "true", prometheus.io/port: "12345"}
    deploy: {mode: global}

  # Measures each container.
  cadvisor:
    image: gcr.io/cadvisor/cadvisor:v0.55.1
    command:
      - -docker_only
      - -containerd=/rootfs/run/containerd/containerd.sock
      - -housekeeping_interval=15s
      - -disable_metrics=disk,percpu,sched,tcp,udp,advtcp,process,hugetlb,referenced_memory,cpu_topology,resctrl
      - -store_container_labels=false
      - -whitelisted_container_labels=dev.gantry.stack,com.docker.swarm.service.name
    cgroup: host
    security_opt: [label=disable]
    ports:
      - {target: 8080, published: 8081, host_ip: 127.0.0.1, mode: host}
    volumes:
      - /:/rootfs:ro
      - /sys:/sys:ro
      - ${MONITOR_DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock:ro
    labels: {prometheus.io/scrape: "true", prometheus.io/port: "8080"}
    deploy: {mode: global}

  # Measures each machine. It is not on the machine's network, so cAdvisor measures the machine's traffic instead.
  node-exporter:
    image: prom/node-exporter:v1.12.1
    command:
      - --path.rootfs=/host
      - --no-collector.netdev
      - --no-collector.netstat
      - --no-collector.sockstat
    pid: host
    volumes: ["/:/host:ro"]
    labels: {prometheus.io/scrape: "true", prometheus.io/port: "9100"}
    deploy: {mode: global}

networks:
  default:
  # Services of other stacks join this network to be scraped. They reach Prometheus, but none of the other parts.
  scrape:

volumes:
  prometheus:
  alertmanager:
  grafana:
  loki:
  alloy:

configs:
  prometheus: {file: prometheus.yml}
  rules: {file: rules.yml}
  alertmanager: {file: alertmanager.yml}
  loki: {file: loki.yml}
  alloy: {file: config.alloy}
  grafana_datasources: {file: grafana-datasources.yml}
  grafana_dashboards: {file: grafana-dashboards.yml}
  dashboard_cluster: {file: dashboards/cluster.json}
  dashboard_service: {file: dashboards/service.json}
  dashboard_ingress: {file: dashboards/ingress.json}
  ca: {name: monitor_ca, external: true}

secrets:
  token: {name: monitor_token, external: true}
  grafana_password: {name: monitor_grafana_password, external: true}
