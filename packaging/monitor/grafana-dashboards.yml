apiVersion: 1
providers:
  - name: gantry
    folder: Gantry
    type: file
    options: {path: /etc/grafana/dashboards}
