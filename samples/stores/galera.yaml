# MariaDB with Galera.
services:
  galera:
    image: lab/mariadb:10
    hostname: "galera-{{.Task.Slot}}"
    entrypoint: /galera-start.sh
    environment:
      MARIADB_DATABASE: app
      MARIADB_USER: app
      MARIADB_PASSWORD: ${STORE_PASSWORD:?}
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
    volumes: [data:/var/lib/mysql, ./galera-start.sh:/galera-start.sh:ro]
    stop_grace_period: 1m
    healthcheck:
      test: MYSQL_PWD=$$MARIADB_PASSWORD mariadb -h 127.0.0.1 -u app -e "SHOW STATUS LIKE 'wsrep_ready'" | grep -w ON
    deploy: {replicas: 3}

volumes:
  data: {name: "galera-{{.Task.Slot}}"}
