# A shop as a small team runs it. Images: ./make-images. Before the first deploy: gantry secret set db-password --generate 32
x-app: &app
  image: shop/app:${VERSION:-1}
  secrets: [db-password]
  depends_on: {db: {condition: service_healthy}, cache: {condition: service_started}}

services:
  db:
    image: lab/postgres:15
    environment: {POSTGRES_DB: shop, POSTGRES_PASSWORD_FILE: /run/secrets/db-password}
    secrets: [db-password]
    volumes: [data:/var/lib/postgresql/data]
    shm_size: 256m
    ulimits: {nofile: {soft: 4096, hard: 8192}}
    stop_grace_period: 1m
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 5s, start_period: 30s}

  cache:
    image: lab/redis:7
    command: [redis-server, --protected-mode, "no", --appendonly, "yes"]
    volumes: [queue:/data]

  app:
    <<: *app
    healthcheck: {test: [CMD, curl, -fsS, "http://127.0.0.1:8000/healthz"], interval: 3s}
    deploy: {replicas: 3}
    x-gantry:
      release: {pre_deploy: python3 shop.py migrate}

  worker:
    <<: *app
    command: [rq, worker, --url, "redis://cache"]
    stop_grace_period: 1m

  report:
    <<: *app
    command: [python3, shop.py, report]
    x-gantry:
      cron: {schedule: "*/2 * * * *", overlap: forbid}

  proxy:
    image: lab/nginx:1
    configs: [{source: nginx, target: /etc/nginx/conf.d/default.conf}]
    expose: ["80"]
    depends_on: [app]
    deploy: {replicas: 2}
    x-gantry:
      ingress: {host: shop.test, tls: internal}

volumes: {data: , queue: }
secrets: {db-password: {external: true}}
configs: {nginx: {file: ./nginx.conf}}
