# RabbitMQ. Only quorum queues are replicated.
services:
  rabbitmq:
    image: lab/rabbitmq:3
    hostname: "rabbitmq-{{.Task.Slot}}"
    environment:
      RABBITMQ_DEFAULT_USER: app
      RABBITMQ_DEFAULT_PASS: ${STORE_PASSWORD:?}
      RABBITMQ_ERLANG_COOKIE: ${ERLANG_COOKIE:?}
    volumes: [data:/var/lib/rabbitmq, ./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro]
    stop_grace_period: 1m
    # The port opens after the member has joined the others.
    healthcheck: {test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/5672"]}
    deploy: {replicas: 3}

volumes:
  data: {name: "rabbitmq-{{.Task.Slot}}"}
