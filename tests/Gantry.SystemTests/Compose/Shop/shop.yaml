# samples/shop in the syntax that Swarm and Compose both accept, without its scheduled report.
version: "3.9"
services:
  db:
    image: localhost/lab/postgres:15
    environment: {POSTGRES_DB: shop, POSTGRES_PASSWORD_FILE: /run/secrets/db-password}
    secrets: [db-password]
    volumes: [data:/var/lib/postgresql/data]
    ulimits: {nofile: {soft: 4096, hard: 8192}}
    stop_grace_period: 1m
    restart: always
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 2s, start_period: 30s}
  cache:
    image: localhost/lab/redis:7
    command: [redis-server, --protected-mode, "no", --appendonly, "yes"]
  app:
    image: localhost/shop/app:1
    secrets: [db-password]
    healthcheck: {test: [CMD, curl, -fsS, "http://127.0.0.1:8000/healthz"], interval: 2s, start_period: 30s}
    deploy: {replicas: 2}
  worker:
    image: localhost/shop/app:1
    command: [rq, worker, --url, "redis://cache"]
    secrets: [db-password]
  proxy:
    image: localhost/lab/nginx:1
    configs: [{source: nginx, target: /etc/nginx/conf.d/default.conf}]
volumes: {data: }
configs: {nginx: {file: ./nginx.conf}}
