#!/usr/bin/env bash
# The cache of a remote log driver, with docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, in a network of its own.
#
# Guess: with cache-max-size=20k and cache-max-file=2, the copy that "docker logs" reads has at most 40 kB.
# Seen:  both options are accepted and have no effect. The cache is one file of more than 100 kB, with all 5,000 lines.
#        Engine 26.1.5 does the same.
set -euo pipefail
if [ $# = 0 ]; then
  folder="$(mktemp -d)"
  cd "$folder"
  chmod 755 .
  apt-get download -q docker.io=20.10.24+dfsg1-1+deb12u1+b6 containerd=1.6.20~ds1-1+deb12u3 runc=1.1.5+ds1-1+deb12u1 \
    busybox-static=1:1.35.0-4+deb12u1+b1 >/dev/null 2>&1
  for package in *.deb; do dpkg -x "$package" tools; done
  cd - >/dev/null
  exec unshare --net "$0" "$folder"
fi
folder="$1"
trap 'docker rm -f app >/dev/null; kill "$(cat "$folder/pid")"; while [ -e "$folder/pid" ]; do sleep 0.1; done; rm -rf "$folder"' EXIT
cd "$folder"
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" --bridge none --iptables=false >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
ln -s busybox tools/bin/sh
tar -C tools -c bin | docker import - base:1 >/dev/null
ip link set lo up
docker run -d --name app --log-driver syslog --log-opt syslog-address=udp://127.0.0.1:5514 \
  --log-opt cache-max-size=20k --log-opt cache-max-file=2 base:1 /bin/busybox seq 5000 >/dev/null
docker wait app >/dev/null

files=(data/containers/*/container-cached.log*)
bytes="$(cat "${files[@]}" | wc -c)"
lines="$(docker logs app | wc -l)"
echo "${#files[@]} file, $bytes bytes, $lines lines"
[ "${#files[@]}" = 1 ] && [ "$bytes" -gt 100000 ]
