# Each database stores the numbers from 1 on, one in each transaction, and notes the last acknowledged one in $LEDGER.
x-store: &store
  stop_signal: SIGKILL
  x-gantry: {backup: {schedule: "off", pause: true, keep: 100}}

services:
  postgres:
    <<: *store
    image: lab/postgres:15
    entrypoint: [bash, /ledger/numbers.sh, postgres, write]
    volumes: ["postgres:/var/lib/postgresql/data", "${LEDGER}:/ledger"]
  mariadb:
    <<: *store
    image: lab/mariadb:10
    entrypoint: [bash, /ledger/numbers.sh, mariadb, write]
    volumes: ["mariadb:/var/lib/mysql", "${LEDGER}:/ledger"]
  lmdb:
    <<: *store
    image: lab/stores:12
    entrypoint: [bash, /ledger/numbers.sh, lmdb, write]
    volumes: ["lmdb:/lmdb", "${LEDGER}:/ledger"]

volumes: {postgres: , mariadb: , lmdb: }
