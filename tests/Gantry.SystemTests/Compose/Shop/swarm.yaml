# This kernel has no IPVS, so Swarm has neither virtual addresses nor its routing mesh.
version: "3.9"
x-on-manager: &on-manager {endpoint_mode: dnsrr, placement: {constraints: [node.role==manager]}, restart_policy: {delay: 1s}}
services:
  db:
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.disk==ssd]}}
  cache: {deploy: *on-manager}
  app: {deploy: {endpoint_mode: dnsrr}}
  worker: {deploy: *on-manager}
  proxy:
    ports: [{target: 80, published: 8080, mode: host}]
    deploy: *on-manager
secrets: {db-password: {external: true}}
