#!/usr/bin/env bash
# The container list of docker.io 20.10.24+dfsg1-1+deb12u1+b6 (Debian 12), run as root, with its data root on a small tmpfs.
#
# Guess: `docker ps` and `docker inspect` show the same state, because both come from the engine's memory.
# Seen:  on a full disk, `docker pause` succeeds and `inspect` says paused, while `docker ps` keeps saying running. After
#        `docker kill`, it still lists the container as running. The list changes only when the state could be saved.
set -euo pipefail
if [ $# = 0 ]; then
  folder="$(mktemp -d)"
  trap 'rm -rf "$folder"' EXIT
  cd "$folder"
  chmod 755 .
  apt-get download -q docker.io=20.10.24+dfsg1-1+deb12u1+b6 containerd=1.6.20~ds1-1+deb12u3 runc=1.1.5+ds1-1+deb12u1 \
    busybox-static=1:1.35.0-4+deb12u1+b1 >/dev/null 2>&1
  for package in *.deb; do dpkg -x "$package" tools; done
  cd - >/dev/null
  unshare --net --mount "$0" "$folder"
  exit
fi
folder="$1"
trap 'rm -f data/fill; docker rm -f sleeper >/dev/null; kill "$(cat pid)"; while [ -e pid ]; do sleep 0.1; done' EXIT
cd "$folder"
mkdir data
mount -t tmpfs -o size=32m tmpfs data
export PATH="$folder/tools/usr/sbin:$folder/tools/usr/bin:$PATH" DOCKER_HOST="unix://$folder/socket"
dockerd -H "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" -p "$folder/pid" --bridge none --iptables=false \
  --storage-driver vfs >log 2>&1 &
until docker info >/dev/null 2>&1; do sleep 0.2; done
docker version --format 'Docker Engine {{.Server.Version}}'
tar -C tools -c bin | docker import - base:1 >/dev/null
docker run -d --name sleeper --network none base:1 /bin/busybox sleep 600 >/dev/null
states() { echo "inspect $(docker inspect -f '{{.State.Status}}' sleeper), ps $(docker ps -a --format '{{.State}}')"; }

cat /dev/zero >data/fill 2>/dev/null || true
docker pause sleeper >/dev/null
paused="$(states)"
docker unpause sleeper >/dev/null
docker kill sleeper >/dev/null
killed="$(states)"
echo "after pause: $paused"
echo "after kill: $killed"
[ "$paused" = "inspect paused, ps running" ] && [ "$killed" = "inspect exited, ps running" ]
