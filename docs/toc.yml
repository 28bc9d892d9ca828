# The navigation of the site that `./dev docs` builds. A page is listed under its own title.
- href: README.md
- name: Start
  items:
    - href: install.md
    - href: getting-started.md
    - href: cluster.md
    - href: from-compose.md
    - href: from-swarm.md
    - href: push-to-deploy.md
    - href: three-servers.md
- name: Deploy
  items:
    - href: releases.md
    - href: ingress.md
    - href: variables.md
    - href: project-files.md
    - href: images.md
    - href: git.md
- name: Data
  items:
    - href: volumes.md
    - href: backups.md
    - href: recovery.md
- name: Operate
  items:
    - href: production.md
    - href: monitoring.md
    - href: troubleshooting.md
    - href: users.md
    - href: managers.md
    - href: upgrading.md
    - href: provisioning.md
    - href: web-ui.md
- name: Reference
  items:
    - href: commands.md
    - href: exit-codes.md
    - href: settings.md
    - href: compose.md
    - href: runtime.md
    - href: conditions.md
    - href: event-types.md
    - href: metrics.md
    - href: api.md
    - href: routes.md
    - href: problem-codes.md
    - href: grpc-gaps.md
    - href: security.md
    - href: glossary.md
- name: For contributors
  items:
    - href: code-map.md
    - href: testing.md
    - href: flows/task-running.md
    - href: flows/node-lost.md
    - href: reliability.md
    - href: origins.md
