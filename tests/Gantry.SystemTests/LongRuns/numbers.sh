#!/bin/bash
# numbers.sh STORE write      stores the next numbers without end, and notes each acknowledged one in /ledger/STORE
# numbers.sh STORE check N    runs the store's own check, and fails unless it has all numbers up to N
set -eu
store=$1

start_postgres() {
  POSTGRES_PASSWORD=numbers postgres-entrypoint postgres >&2 &
  until pg_isready -qh 127.0.0.1; do kill -0 $!; sleep 0.2; done
}
postgres_sql() { psql -U postgres -v ON_ERROR_STOP=1 -Atq; }
check_postgres() { "$(ls /usr/lib/postgresql/*/bin/pg_amcheck)" -U postgres --install-missing --heapallindexed postgres; }

start_mariadb() {
  MARIADB_DATABASE=shop MARIADB_USER=shop MARIADB_PASSWORD=numbers docker-entrypoint.sh mariadbd >&2 &
  until mariadb-admin ping &>/dev/null; do kill -0 $!; sleep 0.2; done
}
mariadb_sql() { mariadb --unbuffered -N shop; }
check_mariadb() { mariadb-check --extended shop | grep -E 'shop.numbers +OK'; }

if [ "$store" = lmdb ]; then
  # With a writable mapping, the file's times do not show every write.
  exec python3 - "${@:2}" <<'PYTHON'
import lmdb, sys, time
env = lmdb.open("/lmdb", map_size=1 << 28, writemap=True, sync=False, metasync=False)
if sys.argv[1] == "check":
    with env.begin() as tx:
        rows = list(tx.cursor())
    assert len(rows) == env.stat()["entries"] >= int(sys.argv[2])
    assert rows == [(b"%09d" % n, b"%09d" % n * 20) for n in range(1, len(rows) + 1)]
    sys.exit()
with open("/ledger/lmdb", "a", buffering=1) as ledger:
    for n in range(env.stat()["entries"] + 1, 1 << 30):
        with env.begin(write=True) as tx:
            tx.put(b"%09d" % n, b"%09d" % n * 20)
        print(n, file=ledger)
        time.sleep(0.02)
PYTHON
fi

"start_$store"
if [ "$2" = check ]; then
  "check_$store"
  [ "$(echo "select count(*) from numbers where n <= $3;" | "${store}_sql")" = "$3" ]
  exit
fi
next=$(echo 'create table if not exists numbers (n int primary key, filler text); select coalesce(max(n), 0) + 1 from numbers;' | "${store}_sql")
for ((n = next; ; n++)); do
  echo "insert into numbers values ($n, repeat('x', 500)); select $n;"
  sleep 0.02
done | "${store}_sql" >>"/ledger/$store"
