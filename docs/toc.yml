# The navigation of the site that `./dev docs` builds. A page is listed under its own title.
- href: README.md
- name: Get started
  items:
    - href: install.md
    - href: getting-started.md
    - href: first-stack.md
    - href: web-ui.md
    - href: push-to-deploy.md
    - href: cluster.md
    - href: three-servers.md
    - href: from-compose.md
    - href: from-swarm.md
- name: Deploy
  items:
    - href: images.md
    - href: project-files.md
    - href: ingress.md
    - href: variables.md
    - href: git.md
    - href: builds.md
    - href: previews.md
    - href: releases.md
    - href: requests.md
    - href: registry.md
    - href: standalone.md
    - href: scheduling.md
    - href: autoscaling.md
    - href: restarts-and-schedules.md
    - href: dns.md
- name: Data
  items:
    - href: databases.md
    - href: backups.md
    - href: standby.md
    - href: dangers.md
    - href: clustered-stores.md
- name: Operate
  items:
    - href: production.md
    - href: containers.md
    - href: logs.md
    - href: notifications.md
    - href: monitoring.md
    - href: troubleshooting.md
    - href: runbook.md
    - href: upgrading.md
    - href: provisioning.md
- name: Managers
  items:
    - href: high-availability.md
    - href: lost-quorum.md
    - href: etcd.md
    - href: client-failover.md
- name: Access
  items:
    - href: users.md
    - href: single-sign-on.md
    - href: audit.md
    - href: security.md
- name: Concepts
  items:
    - href: reliability.md
    - href: cluster-size.md
    - href: glossary.md
    - href: origins.md
    - href: flows/task-running.md
    - href: flows/node-lost.md
- name: Reference
  items:
    - href: commands.md
    - href: exit-codes.md
    - href: settings.md
    - href: compose.md
    - href: conditions.md
    - href: event-types.md
    - href: metrics.md
    - href: retention.md
- name: API
  items:
    - href: routes.md
    - href: problem-codes.md
    - href: api-clients.md
    - href: grpc.md
    - href: grpc-gaps.md
