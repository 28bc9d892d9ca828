# Previews read this file after the others. See docs/git.md.
services:
  app:
    deploy: {replicas: 1}
  proxy:
    deploy: {replicas: 1}
    x-gantry:
      ingress: !override {host: "${GANTRY_PREVIEW_HOST}", tls: internal}

secrets:
  db-password: !override {x-gantry: {generate: 32}}
