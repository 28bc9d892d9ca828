#!/usr/bin/env bash
# etcd 3.4.23 (Debian 12). Also seen by hand with 3.5.16.
#
# Guess: unlike a timeout, the error "database space exceeded" is a definite answer: the put was not stored.
# Seen:  when concurrent puts cross the quota together, some get that error and are stored anyway. A client must read the
#        key back to know. Output: "refused but stored: kN", for one or more keys.
set -euo pipefail
folder="$(mktemp -d)"
server=
trap '[ -z "$server" ] || kill "$server"; wait; rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User="$(id -un)" download etcd-server=3.4.23-4+b4 etcd-client=3.4.23-4+b4
for package in ./*.deb; do dpkg -x "$package" files; done
ctl() { files/usr/bin/etcdctl --endpoints unix://client:0 --command-timeout 60s "$@"; }
head -c 300000 /dev/zero | tr '\0' x >value

# It depends on timing, so try up to ten new databases.
for round in $(seq 10); do
  files/usr/bin/etcd --data-dir "data$round" --quota-backend-bytes 1000000 --listen-peer-urls unix://peer:0 \
    --listen-client-urls unix://client:0 --advertise-client-urls unix://client:0 2>log &
  server=$!
  ctl get ready >/dev/null
  writers=()
  for n in $(seq 24); do
    ctl put "k$n" <value >"k$n" 2>&1 &
    writers+=($!)
  done
  wait "${writers[@]}" || true
  for key in $(ctl get k --prefix --keys-only); do
    if grep -q 'database space exceeded' "$key"; then echo "refused but stored: $key"; fi
  done | tee seen
  [ ! -s seen ] || exit 0
  kill "$server"
  wait "$server" || true
  server=
done
echo "Every refused put was absent." >&2
exit 1
