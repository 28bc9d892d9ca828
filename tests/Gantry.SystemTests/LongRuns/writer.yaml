# A stack of its own, so that it keeps writing while the store stops.
services:
  writer:
    image: lab/stores:12
    command: [python3, /ledger.py, "${STORE}", write]
    environment: [STORE_PASSWORD]
    volumes: [./ledger.py:/ledger.py:ro, ledger:/ledger]
    stop_signal: SIGKILL
    deploy: {placement: {constraints: [node.role == manager]}}
networks:
  default: {name: "${STORE}_default", external: true}
volumes:
  ledger:
