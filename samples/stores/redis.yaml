# Redis Cluster with three masters. It has no replicas, whose failover can lose acknowledged writes: a third of the keys is
# unavailable while a member is down.
services:
  redis:
    image: lab/redis-cluster:7
    hostname: "redis-{{.Task.Slot}}"
    command: redis-server --protected-mode no --cluster-enabled yes --cluster-require-full-coverage no --appendonly yes --appendfsync always
    volumes: [data:/data]
    healthcheck: {test: "redis-cli cluster info | grep cluster_state:ok"}
    deploy: {replicas: 3}

  init:
    image: lab/redis-cluster:7
    restart: on-failure
    tmpfs: [/data]
    command:
      - sh
      - -c
      - |
        until redis-cli -h redis-1 cluster info | grep cluster_known_nodes:3; do
          redis-cli --cluster create redis-1:6379 redis-2:6379 redis-3:6379 --cluster-yes || sleep 1
        done

volumes:
  data: {name: "redis-{{.Task.Slot}}"}
